/// Fault injection against real processes. Start at [Campaign].
///
/// The simulator covers more cases, faster; a campaign covers what the simulator replaces: sockets, the kernel, the JVM
/// and the clock. A [Round] runs one cluster. Clients ([dev.cetera.lab.workload.Workload]) use it through a
/// [dev.cetera.lab.proxy.Network] that [NetworkFaults] disrupts, while [ProcessFaults], [SnapshotFaults], [DiskFaults]
/// and [ClockFaults] affect the members. Then all faults are removed, the cluster must complete all work, and
/// [dev.cetera.lab.check.Checks] verifies the recorded history.
///
/// The checks begin five seconds after the faults end. The faults are:
///
/// - Process: SIGSTOP, SIGTERM and `kill -9`, also during a snapshot, defragmentation or startup.
/// - Network: a proxy that delays, throttles, cuts one direction, resets or goes silent.
/// - Disk: a small disk that fills up.
/// - Clock: wall-clock steps.
///
/// A seed determines the order of faults and the clients' plan, but not the timing.
@NullMarked
package dev.cetera.lab.campaign;

import org.jspecify.annotations.NullMarked;
