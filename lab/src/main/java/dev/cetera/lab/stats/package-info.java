/// Summarizes repeated measurements of two servers: [Figures] in a table, and [Curves] in a plot.
@NullMarked
package dev.cetera.lab.stats;

import org.jspecify.annotations.NullMarked;
