/// Tests that simulated members keep their guarantees, and that the simulation detects violations.
@NullMarked
package dev.cetera.lab.sim;

import org.jspecify.annotations.NullMarked;
