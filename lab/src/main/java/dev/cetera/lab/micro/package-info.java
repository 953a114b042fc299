/// Runs the microbenchmarks, which are in the test sources of the modules whose hot classes they measure.
@NullMarked
package dev.cetera.lab.micro;

import org.jspecify.annotations.NullMarked;
