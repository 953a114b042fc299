package dev.cetera.node.engine;

import dev.cetera.apply.StateMachine;
import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFullException;
import dev.cetera.heap.HeapPool;
import dev.cetera.logs.Log;
import dev.cetera.loop.Loop;
import dev.cetera.mvcc.ChangeListener;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.SortMemory;
import dev.cetera.node.apply.Committer;
import dev.cetera.node.apply.MembershipLogger;
import dev.cetera.node.bootstrap.Bootstrap;
import dev.cetera.node.failover.Failover;
import dev.cetera.node.integrity.HashCheck;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.node.task.BackgroundTasks;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.util.List;

/// A member's five loops, connected but without threads, from the opening of its files to their closing. The owner
/// either starts the loops and a clock ([dev.cetera.node.runtime.MemberRuntime]) or steps them in an order of its
/// choice (the simulator). It passes the parts that this class returns to those who need them.
///
/// Thread-safe: proposals, reads and messages may come from any thread; each loop runs on one at a time.
public final class Engine {
    /// The largest recommended backend quota: about the largest store that was measured. etcd's is 8 GiB.
    private static final long RECOMMENDED_QUOTA_BYTES = 32L << 30;

    private static final Log LOG = Log.of("etcdserver");

    private final Components components;
    private final Timers timers;
    private final RaftReceiver receiver;
    private final Disk disk;
    private final Wal wal;

    /// The loops, in the order in which a request passes through them.
    public enum Stage {
        RAFT,
        WAL,
        APPLY,
        BOLT,
        WAL_READ
    }

    /// Opens the data directory and creates the engine. The loops are not started.
    public static Engine open(Disk disk, MemberConfig config, ChangeListener watchers, NodeEnvironment environment)
            throws IOException {
        return open(disk, config, watchers, environment, new Shutdown(environment.onFatalError()));
    }

    /// Like the other `open`, for an owner whose own components report fatal errors to `shutdown` too.
    public static Engine open(
            Disk disk, MemberConfig config, ChangeListener watchers, NodeEnvironment environment, Shutdown shutdown)
            throws IOException {
        var result = Bootstrap.open(disk, config, watchers, environment);
        boolean opened = false;
        try {
            var components =
                    new Components(config.withDefaultsOf(environment.release().get()), result, environment, shutdown);
            var engine = new Engine(components, result);
            engine.finishStartup(result);
            opened = true;
            return engine;
        } finally {
            if (!opened) {
                result.close();
            }
        }
    }

    private Engine(Components components, Bootstrap.Result result) {
        this.components = components;
        this.timers = new Timers(components);
        this.receiver = new PeerReceiver(components);
        this.disk = result.disk();
        this.wal = result.wal();
    }

    private void finishStartup(Bootstrap.Result result) {
        var config = state().config();
        var release = environment().release();
        var transport = environment().transport();
        long memberId = result.memberId();
        components.raftLoop.logInitialState(result.recovered());
        var membership = state().membership();
        new MembershipLogger(result.clusterId(), memberId, release).logLoaded(membership);
        var version = membership.version();
        if (config.maxRequestBytes() > Wal.MAX_ENTRY_BYTES) {
            LOG.warning("MaxRequestBytes " + config.maxRequestBytes() + " exceeds maximum recommended size "
                    + Wal.MAX_ENTRY_BYTES + "; requests beyond that are refused");
        }
        if (config.quotaBytes() < 0) {
            LOG.warning("disabling backend quota");
        } else if (config.quotaBytes() > RECOMMENDED_QUOTA_BYTES) {
            LOG.warning("backend quota " + config.quotaBytes() + " exceeds maximum recommended quota "
                    + RECOMMENDED_QUOTA_BYTES);
        }
        LOG.info("starting server... [version: " + release.get().text() + ", cluster version: "
                + (version == null ? "to_be_decided" : version.shortText()) + "]");
        var unfinishedCompaction = result.unfinishedCompaction();
        if (unfinishedCompaction != null) {
            components.loops.bolt(new Committer.Task.Compact(unfinishedCompaction, () -> {}));
        }
        components.reads.onApplied(state().appliedIndex());
        tasks().applied(state().appliedIndex());
        transport.updateMembers(membership);
        transport.addRemotes(result.remotes().stream()
                .filter(other -> other.id() != memberId)
                .toList());
        if (membership.isRemoved(memberId)) {
            components.removalHandler.onRemovalApplied(environment().time().nanos());
        }
    }

    public List<Loop<?>> loops() {
        return components.loops.all();
    }

    /// Processes one batch of a stage on the calling thread. Allowed only if the loops were not started.
    ///
    /// @return false if the stage's queue was empty
    /// @throws Exception an error that is fatal to the member
    public boolean runBatch(Stage stage) throws Exception {
        return components.loops.runBatch(stage);
    }

    public MemberState state() {
        return components.state;
    }

    public StateMachine machine() {
        return state().machine();
    }

    public Proposer proposer() {
        return components.proposer;
    }

    public Consensus consensus() {
        return components.consensus;
    }

    public BackgroundTasks tasks() {
        return components.tasks;
    }

    public Failover failover() {
        return components.failover;
    }

    public Timers timers() {
        return timers;
    }

    public RaftReceiver receiver() {
        return receiver;
    }

    public Shutdown shutdown() {
        return components.shutdown;
    }

    public NodeEnvironment environment() {
        return components.environment;
    }

    public Disk disk() {
        return disk;
    }

    public SortMemory sortMemory() {
        return components.sortMemory;
    }

    /// Creates the comparison of hashes, which the owner ticks.
    ///
    /// @param executor computes this member's hash
    public HashCheck newHashCheck(BlockingExecutor executor, HashCheck.Policy policy) {
        var state = state();
        var self = new HashCheck.Self(
                state.memberId(), machine(), () -> state.status().leader(), state::usableVersion);
        return new HashCheck(self, components.verdict, components.divergenceCheck, environment(), executor, policy);
    }

    /// Returns an ID for a lease whose client did not choose one.
    public long newLeaseId() {
        return components.requestIds.nextLeaseId();
    }

    /// Returns whether writes are rejected at once.
    public boolean isBehind() {
        return components.backpressure.isBehind();
    }

    /// See [Committer#isCompacting].
    public boolean isCompacting() {
        return components.committer.isCompacting();
    }

    /// Makes the budgets for the state, backend changes and sorts borrow from a pool.
    public void attach(HeapPool pool) {
        components.backpressure.attach(pool);
        machine().memory().attach(pool);
        machine().store().pins().attach(pool);
        machine().responseBudget().attach(pool);
    }

    public int proposalsWaiting() {
        return proposer().requests().size() + proposer().v2Requests().size();
    }

    /// Returns the counts of in-flight work. They are not read atomically, so they may be inconsistent on a busy
    /// member.
    public InFlightCounts inFlightCounts() {
        var requests = proposer().requests(); // its bytes include those of v2 requests
        var changes = proposer().confChanges();
        var backend = machine().backend();
        return new InFlightCounts(
                proposalsWaiting(),
                changes.size(),
                requests.bytes() + changes.bytes(),
                components.reads.pendingReads(),
                components.inboundFilter.messageCount(),
                components.inboundFilter.messageBytes(),
                components.inboundFilter.unwrittenBytes(),
                components.unapplied.total(),
                components.raftState.uncommittedBytes(),
                components.pendingSnapshots.pendingCount(),
                backend.openTransactions(),
                backend.pendingBytes(),
                backend.overlaySize(),
                tasks().noLeaderNotifier().listenerCount(),
                machine().responseBudget().reservedBytes());
    }

    public long walBytesWritten() {
        return wal.bytesWritten();
    }

    /// Commits pending changes and closes the files. The loops must have stopped. Writes nothing after a fatal error.
    public void close() throws IOException {
        shutdown().markStopping();
        components.receivedDatabases.close();
        try (var _ = wal) {
            if (!shutdown().hasFailed() && !failover().barrier().isAhead(state().appliedIndex())) {
                commitOnClose();
            }
        } finally {
            machine().close();
        }
    }

    private void commitOnClose() throws IOException {
        try {
            machine().store().commitForClose();
        } catch (DiskFullException e) {
            Committer.logUncommitted(machine().backend());
            throw e;
        }
    }
}
