/// Tests of the microbenchmark runner, and that the benchmarks run.
@NullMarked
package dev.cetera.lab.micro;

import org.jspecify.annotations.NullMarked;
