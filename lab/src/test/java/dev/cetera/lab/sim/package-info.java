/// Tests that simulated members keep their guarantees, and that the simulation detects violations.
///
/// The lists below have each guarantee, with the classes that check it. Some of these are tests of other packages
/// and modules.
///
/// Keys and durability:
///
/// - Acknowledged writes survive `kill -9`, power loss and disk failures whole: `Simulation`, `StateChecks`.
/// - A revision that spills to disk is neither visible nor durable in part: `VisibilityCheck`, `Simulation`,
///   `TxnSpillTest`.
/// - Reads, writes and transactions are strictly serializable: `StrictSerializability`, `ReadProbes`.
/// - Revisions, versions and terms advance as in etcd: `RevisionAlgebra`.
/// - Members at the same index have identical buckets and v2 keys: `ReplicaConsistency`, `StateChecks`.
/// - v2 writes and quorum reads are linearizable, and a resumed v2 watch misses nothing: `V2Checker`.
/// - A finished compaction's data is gone from the backend: `BackendInvariants`.
/// - After each commit of a compaction, every key has lost only its oldest records, and the checksums match:
///   `CompactionRules`, `FullDiskCompactionTest`.
/// - A saved snapshot holds all that the member had exposed before: `Backups`.
/// - A member at its quota accepts no lasting growth and raises NOSPACE: `QuotaTracker`.
/// - The cluster version changes only on request, or when every member allows it: `ReferenceLog`,
///   `ReleaseChanges`.
/// - The corruption and divergence checks report real differences only: `Invariants`, `FinalChecks`,
///   `DivergenceTest`, `HashComparisonTest`.
/// - A flipped bit in the backend or the key index never yields a wrong response: `BackendFlip`, `IndexChecks`.
/// - A bolt file keeps committed data and stays compact, also while it shrinks: `FileSimulation`, `BoltCrashTest`,
///   `ShrinkingCrashTest`.
///
/// Watches, leases and auth:
///
/// - Events are filtered, ordered, unique, exact and atomic per revision, and none is lost: `WatchGuarantees`.
/// - Progress is never ahead of events: `WatchBookmarkable`.
/// - A compacted start revision ends the watch: `WatchCompaction`.
/// - Idle watchers get progress: `WatchAuthProbes`.
/// - A watch ends when it loses its permission or a required leader: `WatchAuthProbes`.
/// - A lease ends neither early nor late, and no checkpoint shortens it: `LeaseRules`, `ReferenceLog`.
/// - A lock is not acquired before it is free: `LockScenario`.
/// - A request is allowed exactly when the user has the permission: `AccessRules`, `AuthProbes`,
///   `AuthorizationMatrixTest`.
/// - Only the password yields a token, and an unused token expires: `AccessRules`, `CheckedTokenProvider`.
///
/// Raft and the cluster:
///
/// - The safety properties of the Raft paper hold: `Invariants`, `PaperTest`.
/// - Membership changes one member at a time, and no quorum counts a learner: `Invariants`, `ReferenceLog`.
/// - A repeated write is applied once, and a redirected one never: `ReferenceLog`, `StrictSerializability`.
/// - No backend gets ahead of its WAL: `Invariants`.
/// - If all voters are ready, any one can stop: `ReadinessSimulation`, `ReadinessInteropTest`.
/// - Restarting what fails `/health` stops no writes that etcd would keep: `ReadinessSimulation`.
/// - `--force-new-cluster` on a single member loses nothing: `Simulation`.
/// - An emptied member loses no write, and a cluster that has its disks elects a leader: `WipeSimulation`.
/// - A recovery keeps the survivor's log, applies no write twice and gives no revision twice: `WipeSimulation`,
///   `RecoveryDrill`.
/// - Autopilot loses no write, lets no ID vote twice, creates no second cluster and joins no foreign one:
///   `AutopilotSimulation`.
/// - A join, a replacement and `cluster leave` end by themselves after a partition:
///   `AutopilotPartitionInteropTest`.
/// - After faults end, service resumes in bounded time and every call completes: `Availability`, `FinalChecks`.
/// - An idle cluster transfers leadership, survives a power loss and keeps its quorum: `QuiescentScenarios`.
/// - After faults end, a member of the highest priority leads and stays; one that keeps crashing never does:
///   `PriorityScenario`, `PrioritySimulationTest`.
/// - Finished work leaves no requests, views, entries or files behind: `LeakChecks`.
@NullMarked
package dev.cetera.lab.sim;

import org.jspecify.annotations.NullMarked;
