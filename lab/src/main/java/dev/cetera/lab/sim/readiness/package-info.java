/// Simulates clusters with lasting faults of links and disks, and checks that their probes and their failure tolerance
/// tell whether a member can stop, and that they keep a leader that commits wherever etcd would.
///
/// Start at [ReadinessSimulation]. `bin/test` runs each single fault of three voters, and `bin/test --release`
/// each pair. Both add random states.
@NullMarked
package dev.cetera.lab.sim.readiness;

import org.jspecify.annotations.NullMarked;
