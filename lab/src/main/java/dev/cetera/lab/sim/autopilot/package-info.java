/// The simulation of autopilot.
///
/// Start at [AutopilotSimulation]. It runs members that bootstrap, join and replace each other while their disks are
/// destroyed, an operator changes the cluster by hand, and another cluster reuses its addresses.
@NullMarked
package dev.cetera.lab.sim.autopilot;

import org.jspecify.annotations.NullMarked;
