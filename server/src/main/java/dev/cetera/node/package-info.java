/// A member at work: raft, the write-ahead log, the state machine and the backend, each driven by one loop.
///
/// Begin at [dev.cetera.node.engine.Engine], which wires the four loops and has no thread of its own:
/// [dev.cetera.node.runtime.MemberRuntime] gives each a thread and a clock, the simulator turns them one by one from a
/// seed. Where to find what:
///
/// - **The loops.** [dev.cetera.node.raft.RaftLoop], [dev.cetera.node.raft.WalWriter], [dev.cetera.node.apply.Applier]
///   and [dev.cetera.node.apply.Committer], each in a [dev.cetera.loop.Loop] ([dev.cetera.node.engine.Loops]).
///   [dev.cetera.node.engine.RaftEffects], [dev.cetera.node.engine.WalEffects], [dev.cetera.node.engine.ApplyEffects]
///   and [dev.cetera.node.engine.CommitEffects] hand on from one to the next. Raft's has two helpers,
///   [dev.cetera.node.raft.DeferredProposals] and [dev.cetera.node.raft.HeartbeatMonitor].
/// - **Threads and time.** [dev.cetera.node.runtime.MemberRuntime] has a [dev.cetera.loop.Scheduler]
///   ([dev.cetera.loop.CoalescingTicker]), and [dev.cetera.node.runtime.WorkerPools] for [BlockingExecutor];
///   [dev.cetera.loop.TimeSource] says what time it is. [dev.cetera.loop.BatchScope], [dev.cetera.loop.BatchingThread]
///   and [dev.cetera.loop.Parker] gather wake-ups.
/// - **A start.** [dev.cetera.node.bootstrap.Bootstrap] opens the data directory, or makes it.
///   [dev.cetera.node.bootstrap.NewCluster] or [dev.cetera.node.bootstrap.ExistingCluster] finds a new member's
///   [dev.cetera.node.bootstrap.InitialState], with the help of [dev.cetera.node.bootstrap.RemoteCluster] and
///   [dev.cetera.node.bootstrap.HostResolver]; [dev.cetera.node.bootstrap.BackendRecovery] and
///   [dev.cetera.node.bootstrap.ForceNewCluster] go on from an old one's files.
///   [dev.cetera.node.bootstrap.DirPermissionCheck] looks who else may enter the directory, a [StartException] says why
///   there is no start.
/// - **What clients ask.** [Node] is the one face that the gRPC and HTTP services see,
///   [dev.cetera.node.request.LocalNode] what is behind it, and [dev.cetera.node.request.Authorizer] decides whether a
///   [Caller] may. [dev.cetera.node.request.KeyRequests], [dev.cetera.node.request.LeaseRequests],
///   [dev.cetera.node.request.AuthRequests], [dev.cetera.node.request.MaintenanceRequests] and
///   [dev.cetera.node.request.MemberRequests] ([dev.cetera.node.request.StrictReconfigCheck],
///   [dev.cetera.node.raft.ConfChangeResult]) have [dev.cetera.node.request.RaftRequests] in common;
///   [dev.cetera.node.request.Authenticator] gives tokens.
/// - **What they are told.** An [Callback] takes it. A long [RawRangeResponse] is read piece by piece, from a
///   [StreamedRange]: [dev.cetera.node.request.BackendRange] or [dev.cetera.node.request.BufferedRange], within a
///   [dev.cetera.node.request.DeadlineRange].
/// - **What may be proposed.** [dev.cetera.node.raft.Capabilities] goes by the cluster's version,
///   [dev.cetera.node.request.PeerVersions] by what each of them runs.
/// - **On the way.** Changes: [dev.cetera.node.raft.Proposer], [dev.cetera.node.raft.PendingProposals],
///   [dev.cetera.node.raft.RequestIdGenerator], [dev.cetera.node.raft.TimeoutClassifier]. Linearizable reads:
///   [dev.cetera.node.raft.LinearizableReads].
/// - **Leases.** [dev.cetera.node.lease.LeaseRouter] has them renewed: by [dev.cetera.node.lease.LeaseRenewer] where
///   this member counts them down ([dev.cetera.node.lease.ExpiredRenewals] are those that came too late), else by the
///   leader ([dev.cetera.node.lease.LeaderForwarder]). [dev.cetera.node.lease.LeaseExpiry] has those revoked that have
///   ended.
/// - **Of its own accord.** Among the [dev.cetera.node.task.BackgroundTasks], beside leases, are
///   [dev.cetera.node.task.AttributePublisher] ([dev.cetera.loop.RetryGuard]), [dev.cetera.node.task.VersionMonitor],
///   [dev.cetera.node.task.AutoCompaction] and [dev.cetera.node.task.V2KeyExpiry].
///   [dev.cetera.node.runtime.CorruptionCheck] compares this member's keys ([dev.cetera.node.runtime.LocalHasher]) with
///   the others'.
/// - **Who leads, who belongs.** [dev.cetera.node.raft.InitialTickAdvance] is for the first election after a start;
///   [dev.cetera.node.raft.LeaderTransfers], [dev.cetera.node.runtime.LeadershipHandover] and
///   [dev.cetera.node.raft.DiskStallStepDown] are about somebody else who is to lead;
///   [dev.cetera.node.raft.NoLeaderNotifier] tells those who wait for a leader in vain.
///   [dev.cetera.node.apply.RemovalHandler] ends a member that was removed; its owner is told by a [RemovedException].
/// - **Other members.** [dev.cetera.node.spi.RaftTransport] takes messages there, [dev.cetera.node.spi.RaftReceiver] is
///   where theirs arrive, [dev.cetera.node.raft.InboundMessageFilter] lets them in. Questions beside raft's messages go
///   both ways: [dev.cetera.node.spi.PeerClient] asks them (or there is a [dev.cetera.node.spi.PeerException]),
///   [PeerRequestHandler] answers them, some only after [dev.cetera.node.apply.AppliedIndexWaiters].
/// - **Databases on their way.** Out: [dev.cetera.node.snapshot.PendingSnapshots], then an
///   [dev.cetera.node.spi.OutgoingSnapshot] with a [SnapshotSource], the
///   [dev.cetera.node.snapshot.BackendSnapshotSource]. In: [dev.cetera.node.snapshot.ReceivedDatabases], then
///   [dev.cetera.node.apply.SnapshotInstaller]. [dev.cetera.node.snapshot.LogRetention] keeps the log that a receiver
///   will need.
/// - **Settings and figures.** [dev.cetera.node.spi.MemberConfig], [dev.cetera.node.spi.NodeEnvironment],
///   [dev.cetera.node.spi.NodeLimits], [dev.cetera.node.spi.LogLimits]; [dev.cetera.node.spi.NodeMetrics],
///   [dev.cetera.node.engine.InFlightCounts].
/// - **Lines of the log.** [dev.cetera.node.raft.RaftLogger], [dev.cetera.node.apply.MembershipLogger],
///   [dev.cetera.node.apply.AuthLogger], [dev.cetera.node.apply.SlowRequestLogger] ([RequestFormatter]);
///   [dev.cetera.loop.Deduplicator].
@NullMarked
package dev.cetera.node;

import org.jspecify.annotations.NullMarked;
