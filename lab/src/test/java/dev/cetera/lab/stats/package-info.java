/// Tests of the summaries of repeated measurements.
@NullMarked
package dev.cetera.lab.stats;

import org.jspecify.annotations.NullMarked;
