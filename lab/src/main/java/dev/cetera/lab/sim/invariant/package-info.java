/// The checks of a whole cluster: [Invariants] after every step, and [FinalChecks] once the faults have stopped.
@NullMarked
package dev.cetera.lab.sim.invariant;

import org.jspecify.annotations.NullMarked;
