/// Simulated time, and the record of a run. Start at [EventQueue]. A [SimThread] advances only when the simulation lets
/// it, and a failure carries the [Trace].
@NullMarked
package dev.cetera.lab.sim.event;

import org.jspecify.annotations.NullMarked;
