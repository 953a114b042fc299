/// Simulates clusters with lasting faults of links and disks, and checks that their probes and their failure tolerance
/// tell whether a member can stop.
@NullMarked
package dev.cetera.lab.sim.readiness;

import org.jspecify.annotations.NullMarked;
