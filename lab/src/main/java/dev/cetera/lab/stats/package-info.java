/// Summarizes repeated measurements of two servers: [Figures] has medians, ranges and ratios, [RatioPlot] draws them.
@NullMarked
package dev.cetera.lab.stats;

import org.jspecify.annotations.NullMarked;
