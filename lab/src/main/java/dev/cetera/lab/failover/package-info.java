/// Shows what clients notice of a fault. [FailoverCommand] measures times for etcd's Go client, and [CheckCommand]
/// compares the outcomes for many clients with those that etcd gives them.
///
/// A *route* is a client on a path. A scenario has about seven routes, among them each client and each path.
/// `--all-routes` runs all 40. With `--clients` or `--paths`, all selected routes run. To fit two cores, they run in
/// batches of at most eight, one after another and each on new clusters. A scenario gets the worst verdict of its
/// batches.
///
/// A client writes, reads with deadlines of 5 s and 60 s, watches a busy and a quiet key, holds a lock and waits for
/// another. A third of them also do so while requiring a leader. All streams start at the member that fails, or at a
/// follower for `leader-host-lost`. HAProxy checks `/readyz` every second, drops a member after two failures, and
/// leaves its connections open. Cetera's gRPC proxy is compared with etcd's, except in two cases where etcd's is no
/// baseline, which `Scenario` explains.
///
/// If a member is cut off for long, further clients with a single connection begin to lock, campaign and watch during
/// the fault. They must not block a lock that they have won without noticing.
///
/// An *outcome* is whether an expectation held always, sometimes or never: a kind of call succeeded, a lock was kept,
/// or a watch survived with exactly its events. Startup time is not compared, so a stopped etcd stays down for as long
/// as Cetera did. Clients with a worse outcome run again, about ten at a time, and every run is reported. After a
/// SIGTERM, calls begin once the member has exited and HAProxy has dropped it. After a SIGKILL they begin 300 ms
/// later, when the clients have seen their connections end. Allow two idle cores for each parallel scenario, because
/// Cetera's JVMs suffer more from a lack of CPU.
@NullMarked
package dev.cetera.lab.failover;

import org.jspecify.annotations.NullMarked;
