/// Runs the fixed corpus and a short series of mutations for every target, and tests that the fuzzer finds planted
/// bugs.
@NullMarked
package dev.cetera.lab.fuzz;

import org.jspecify.annotations.NullMarked;
