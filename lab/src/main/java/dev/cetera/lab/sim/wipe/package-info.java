/// The simulation of lost disks without autopilot, where an emptied member returns under its old ID.
///
/// Start at [WipeSimulation]. It checks these rules:
///
/// - No acknowledged write is lost, and no term has two leaders. Exemption: [WipeCluster#mayWipe] spares a disk whose
///   loss the other members could not know of.
/// - If no disk was lost, any quorum elects a leader, whenever the faults end.
/// - If a quorum has its data, or one of two voters, every emptied member catches up.
/// - A recovery keeps the writes in the survivor's log, applies none twice, and gives no revision twice.
/// - No recovery turns an emptied member into an empty cluster, and none refuses a member for lack of data that has
///   some.
/// - An only initial member that has bootstrapped again never follows its former cluster, and stops.
///
/// A cluster begins with a bootstrap, with a restore, or with one member that the others join. A lost disk is replaced
/// by an empty one, or restored again. Directories also return from etcd, which leaves Cetera's markers in them.
///
/// Disks are also emptied during changes of members, and in the two sequences in which that does harm: beside
/// members that lag, and beside a deposed leader.
@NullMarked
package dev.cetera.lab.sim.wipe;

import org.jspecify.annotations.NullMarked;
