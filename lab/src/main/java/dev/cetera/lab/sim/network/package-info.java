/// The links between members, with their faults. Start at [Network].
@NullMarked
package dev.cetera.lab.sim.network;

import org.jspecify.annotations.NullMarked;
