/// Replays the corpus of every target, and tests that the oracle and Jazzer find planted bugs.
@NullMarked
package dev.cetera.lab.fuzz;

import org.jspecify.annotations.NullMarked;
