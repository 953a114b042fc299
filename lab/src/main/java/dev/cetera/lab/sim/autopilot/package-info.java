/// The simulation of autopilot.
///
/// Start at [AutopilotSimulation]. It runs members that bootstrap, join and replace each other while their disks are
/// destroyed, an operator changes the cluster by hand, and another cluster reuses its addresses.
///
/// It checks these rules:
///
/// - One set of flags has one cluster. Exemption: all initial members are empty, and no member that knows the first
///   one's URL serves and reaches it.
/// - No member enters the other cluster. Exemption: a stale `--join` without a token is not simulated.
/// - No acknowledged write is lost. Exemption: a recovery or a restore loses what the chosen backend had not
///   committed.
/// - No ID votes twice.
/// - A member with its data is not removed, and a removed one stays out. Exemption: the operator has removed or
///   replaced it.
/// - A member that the status calls healthy serves clients.
/// - A failing disk does not cause five replacements in 20 seconds.
/// - A member that waits reports what for.
/// - Two minutes after the faults, every process is a voter that serves. Exemption: the operator applies
///   `AutopilotRemedies`, and recovers a quorum that a step may have cost.
@NullMarked
package dev.cetera.lab.sim.autopilot;

import org.jspecify.annotations.NullMarked;
