/// A gRPC transport in simulated time, whose calls can fail as real ones do. Start at [SimChannel].
@NullMarked
package dev.cetera.lab.sim.rpc;

import org.jspecify.annotations.NullMarked;
