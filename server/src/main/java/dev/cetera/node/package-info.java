/// A member at work: raft, the write-ahead log, the state machine and the backend, each driven by one loop.
///
/// Begin at [dev.cetera.node.engine.Engine], which wires the four loops and has no thread of its own:
/// [dev.cetera.node.runtime.Member] gives each a thread and a clock, the simulator turns them one by one from a seed.
/// Where to find what:
///
/// - **The loops.** [dev.cetera.node.raft.RaftLoop], [dev.cetera.node.raft.WalWriter], [dev.cetera.node.apply.Applier]
///   and [dev.cetera.node.apply.Committer], each in a [dev.cetera.loop.Loop] ([dev.cetera.node.engine.Loops]).
///   [dev.cetera.node.engine.AfterRaft], [dev.cetera.node.engine.AfterWal], [dev.cetera.node.engine.AfterApply] and
///   [dev.cetera.node.engine.AfterCommit] hand on from one to the next. Raft's has two helpers,
///   [dev.cetera.node.raft.Postponed] and [dev.cetera.node.raft.HeartbeatPace].
/// - **Threads and time.** [dev.cetera.node.runtime.Member] has a [dev.cetera.loop.Clock] ([dev.cetera.loop.Beat]), and
///   [dev.cetera.node.runtime.Workers] for [LongWork]; [dev.cetera.loop.Time] says what time it is.
///   [dev.cetera.loop.Round], [dev.cetera.loop.RoundThread] and [dev.cetera.loop.Rest] gather wake-ups.
/// - **A start.** [dev.cetera.node.bootstrap.Boot] opens the data directory, or makes it.
///   [dev.cetera.node.bootstrap.Founding] or [dev.cetera.node.bootstrap.Joining] finds a new member's
///   [dev.cetera.node.bootstrap.Beginning], with the help of [dev.cetera.node.bootstrap.RunningCluster] and
///   [dev.cetera.node.bootstrap.HostNames]; [dev.cetera.node.bootstrap.BackendRecovery] and
///   [dev.cetera.node.bootstrap.ForcedAlone] go on from an old one's files. [dev.cetera.node.bootstrap.Strangers] looks
///   who else may enter the directory, a [StartException] says why there is no start.
/// - **What clients ask.** [Node] is the one face that the gRPC and HTTP services see, [dev.cetera.node.request.Desk]
///   what is behind it, and [dev.cetera.node.request.Door] decides whether a [Caller] may.
///   [dev.cetera.node.request.KeyRequests], [dev.cetera.node.request.LeaseRequests],
///   [dev.cetera.node.request.AccountRequests], [dev.cetera.node.request.Maintenance] and
///   [dev.cetera.node.request.MemberChanges] ([dev.cetera.node.request.Reconfiguration],
///   [dev.cetera.node.raft.Reconfigured]) have [dev.cetera.node.request.Requests] in common;
///   [dev.cetera.node.request.Authentication] gives tokens.
/// - **What they are told.** An [Answer] takes it. A long [RangeAnswer] is read piece by piece, from a
///   [LongAnswer]: [dev.cetera.node.request.StoredList] or [dev.cetera.node.request.HeldList], within a
///   [dev.cetera.node.request.TimedAnswer].
/// - **What may be proposed.** [dev.cetera.node.raft.Capabilities] goes by the cluster's version,
///   [dev.cetera.node.request.OtherMembers] by what each of them runs.
/// - **On the way.** Changes: [dev.cetera.node.raft.Proposer], [dev.cetera.node.raft.Proposals],
///   [dev.cetera.node.raft.RequestIds], [dev.cetera.node.raft.Timeouts]. Linearizable reads:
///   [dev.cetera.node.raft.Reads].
/// - **Leases.** [dev.cetera.node.lease.LeaseKeeper] has them renewed: by [dev.cetera.node.lease.KeepAlives] where this
///   member counts them down ([dev.cetera.node.lease.Renewals] are those that came too late), else by the leader
///   ([dev.cetera.node.lease.LeaderQuestions]). [dev.cetera.node.lease.LeaseExpiry] has those revoked that have ended.
/// - **Of its own accord.** Among the [dev.cetera.node.task.Duties], beside leases, are
///   [dev.cetera.node.task.Publication] ([dev.cetera.loop.Attempt]), [dev.cetera.node.task.VersionMonitor],
///   [dev.cetera.node.task.AutoCompaction] and [dev.cetera.node.task.LegacyExpiry].
///   [dev.cetera.node.runtime.CorruptionCheck] compares this member's keys ([dev.cetera.node.runtime.OwnKeys]) with the
///   others'.
/// - **Who leads, who belongs.** [dev.cetera.node.raft.HeadStart] is for the first election after a start;
///   [dev.cetera.node.raft.LeaderTransfers], [dev.cetera.node.runtime.Handover] and [dev.cetera.node.raft.Relief] are
///   about somebody else who is to lead; [dev.cetera.node.raft.LeaderLoss] tells those who wait for a leader in vain.
///   [dev.cetera.node.apply.Removal] ends a member that was removed; its owner is told by a [RemovedException].
/// - **Other members.** [dev.cetera.node.spi.Link] takes messages there, [dev.cetera.node.spi.Inbound] is where theirs
///   arrive, [dev.cetera.node.raft.Arrivals] lets them in. Questions beside raft's messages go both ways:
///   [dev.cetera.node.spi.Peers] asks them (or there is a [dev.cetera.node.spi.PeerException]), [Inquiries] answers
///   them, some only after [dev.cetera.node.apply.CatchingUp].
/// - **Databases on their way.** Out: [dev.cetera.node.snapshot.Departures], then an
///   [dev.cetera.node.spi.OutgoingSnapshot] with a [SnapshotSource], the [dev.cetera.node.snapshot.BackendImage]. In:
///   [dev.cetera.node.snapshot.ReceivedDatabases], then [dev.cetera.node.apply.Installation].
///   [dev.cetera.node.snapshot.LogRetention] keeps the log that a receiver will need.
/// - **Settings and figures.** [dev.cetera.node.spi.MemberConfig], [dev.cetera.node.spi.Surroundings],
///   [dev.cetera.node.spi.Sizes], [dev.cetera.node.spi.LogLimits]; [dev.cetera.node.spi.Meters],
///   [dev.cetera.node.engine.Outstanding].
/// - **Lines of the log.** [dev.cetera.node.raft.RaftLog], [dev.cetera.node.apply.MembershipLog],
///   [dev.cetera.node.apply.AuthLog], [dev.cetera.node.apply.SlowRequests] ([RequestText]); [dev.cetera.loop.Once].
@NullMarked
package dev.cetera.node;

import org.jspecify.annotations.NullMarked;
