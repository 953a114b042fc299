/// Fault injection against real processes. Start at [Campaign].
///
/// The simulator covers more cases, faster; a campaign covers what the simulator replaces: sockets, the kernel, the JVM
/// and the clock. A [Round] runs one cluster. Clients ([dev.cetera.lab.workload.Workload]) use it through a
/// [dev.cetera.lab.proxy.Network] that [NetworkFaults] disrupts, while [ProcessFaults], [SnapshotFaults], [DiskFaults]
/// and [ClockFaults] affect the members. Then all faults are removed, the cluster must complete all work, and
/// [dev.cetera.lab.check.Checks] verifies the recorded history.
///
/// A seed determines the order of faults and the clients' plan, but not the timing.
@NullMarked
package dev.cetera.lab.campaign;

import org.jspecify.annotations.NullMarked;
