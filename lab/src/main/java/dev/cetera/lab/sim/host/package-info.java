/// A simulated machine with one member: its scheduler, its disk faults, and the checks of its state. Start at [Host].
@NullMarked
package dev.cetera.lab.sim.host;

import org.jspecify.annotations.NullMarked;
