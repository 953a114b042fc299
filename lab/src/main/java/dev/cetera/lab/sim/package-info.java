/// Deterministic simulation: whole members run in one thread, with disks, clocks, network and event order derived from
/// one seed.
///
/// [Simulation] sends random requests to one member ([dev.cetera.node.engine.Engine] on a `FakeDisk`), cuts its power
/// at any write or sync, restarts it, and compares it with `Model`, a synchronous store that never restarts. Every
/// acknowledged write must be present, no write may be partial, and hash and revision must match. [FileSimulation] does
/// the same for a backend file alone, larger than that of any simulated member.
///
/// [ClusterSimulation] does the same for a cluster of any size. `EventQueue` is the global time. Each `Host` has its
/// own disk, clock and speed, and the `Network` between members drops, delays, duplicates and reorders messages. The
/// clients are a [dev.cetera.lab.workload.Workload]. They call the members' gRPC services (`SimServices`) with
/// serialized messages through a `SimChannel`, and calls can fail as real ones do; responses that bypass gRPC go
/// through a `SimStreamWriter`. `FaultSchedule` injects faults into all of these, `Operators` administer the cluster
/// meanwhile, `V2Clients` send the requests that etcd members would forward, and `BitFlips` corrupts disks.
/// Defragmentation runs on a `SimThread`, which advances only when the simulation lets it.
///
/// The faults of a cluster are:
///
/// - Network: partitions, flapping links, wrongly refused connections, and lost, delayed, duplicated or reordered
///   messages.
/// - Snapshots: aborted, resumed and damaged transfers.
/// - Process: pauses, exhausted response memory, and `kill -9` at any disk operation.
/// - Power loss: any subset of the unsynced sectors and directory entries is lost, on one member or on all.
/// - Disk: failed or partial I/O, bit flips, and full, slow or hung disks; the WAL or the backend may stall alone.
/// - All disks: syncs above the election timeout while the leader is lost, in `SlowDisksSimulationTest`.
/// - Key index: deleted, truncated, stale and damaged files.
/// - Readers: lists that pause across commits, compactions and merges.
/// - Clock: drift and jumps.
/// - Operations: defragmentation, and changes of membership, leader or release.
///
/// Some seeds add a variation, such as auth changes, v2 clients, learners or leader priorities.
///
/// There are two independent sets of checks. The first observes the members from outside after every step. `Invariants`
/// inspects outgoing messages and the logs on disk (`LogView`). `ReferenceLog` is the log that all members must agree
/// on; `StateChecks` and `ResponseChecks` compare the members and their responses with it. `WatchAuthProbes` watch with
/// permissions that this log revokes, `AuthProbes` send requests that only some users may make, and `Backups` are
/// opened and verified.
///
/// The second set sees only client requests, responses and lease expiries, and runs the checkers of
/// [dev.cetera.lab.check] on them at the end. By then the faults have stopped; the cluster must recover within a
/// bounded time and release what finished work held (`FinalChecks`). Some clusters are then tested while idle
/// (`QuiescentScenarios`), others with `LockScenario`. [InjectedBug] breaks a cluster deliberately to verify that the
/// checks detect it.
///
/// These parts are in the packages `event`, `reference`, `rpc`, `host`, `network`, `client` and `invariant`. From them,
/// `autopilot` and `readiness` build further simulations. `runner` is `bin/lab sim`.
@NullMarked
package dev.cetera.lab.sim;

import org.jspecify.annotations.NullMarked;
