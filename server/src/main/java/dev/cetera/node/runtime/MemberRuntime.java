package dev.cetera.node.runtime;

import dev.cetera.config.FeatureGate;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.Setting;
import dev.cetera.disk.Disk;
import dev.cetera.golang.GoDuration;
import dev.cetera.heap.HeapPool;
import dev.cetera.logs.Log;
import dev.cetera.loop.CoalescingTicker;
import dev.cetera.loop.Loop;
import dev.cetera.loop.Scheduler;
import dev.cetera.mvcc.ChangeListener;
import dev.cetera.mvcc.Store;
import dev.cetera.node.Node;
import dev.cetera.node.bootstrap.HostResolver;
import dev.cetera.node.bootstrap.RestoredBackend;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.engine.Shutdown;
import dev.cetera.node.integrity.CorruptionCheck;
import dev.cetera.node.integrity.HashCheck;
import dev.cetera.node.request.LocalNode;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.RaftReceiver;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/// A running member: an [Engine] with a thread per loop, a scheduler, and workers for long operations.
///
/// Thread-safe.
public final class MemberRuntime implements AutoCloseable {
    /// The backend commit interval, as in etcd.
    private static final long COMMIT_MILLIS = 100;

    /// The number of commit intervals after which an idle committer looks for background work.
    private static final long IDLE_COMMIT_INTERVALS = 5;

    /// The interval between checks for expired leases and requests, as in etcd.
    private static final long SWEEP_MILLIS = 500;

    /// The interval between purges of old files, as in etcd.
    private static final long PURGE_MILLIS = 30_000;

    /// The pause between two compaction steps, which leaves disk time for other I/O.
    private static final long COMPACTION_PAUSE_MILLIS = 10;

    /// How long clients of a new member wait for its promotion, because a learner refuses nearly all calls.
    private static final long PROMOTION_MILLIS = 5_000;

    /// The election timeouts for which a stopping leader waits for a preferred member. One that has just started needs
    /// one of them to become fit.
    private static final int SUCCESSOR_WAIT_ELECTIONS = 2;

    private static final Log LOG = Log.of("etcdserver");

    private final Engine engine;
    private final LocalNode localNode;
    private final LeadershipHandover leadershipHandover;
    private final long successorWaitNanos;
    private final Scheduler scheduler;
    private final WorkerPools workers;
    private final CompletableFuture<Void> published;
    private final AtomicBoolean closed = new AtomicBoolean();

    /// Opens the data directory and starts the member. It may serve clients once [#published] completes.
    ///
    /// @param watchers notified of every change, in order, on the apply thread; must not block
    /// @param baseEnvironment the environment, with the system clock. Its fatal handler (failed sync, corrupt file,
    ///     bug) must exit the process at once, without [#close]; its removal handler must close the member. The
    ///     hooks that use the member's own threads are set by this method
    /// @throws StartException if the directory or the flags do not allow a start
    /// @throws IOException if the disk fails or a file is corrupt
    public static MemberRuntime start(
            Disk disk, MemberConfig config, ChangeListener watchers, NodeEnvironment baseEnvironment)
            throws IOException {
        boolean isRestart = RestoredBackend.hasWal(disk, config);
        boolean started = false;
        MemberRuntime member = null;
        try {
            member = new MemberRuntime(disk, config, watchers, baseEnvironment);
            StartupMaintenance.run(member.engine.machine(), config.settings());
            var corruptionCheck = LocalHasher.corruptionCheck(member.engine, member.workers.hashExecutor());
            if (isRestart && config.clustering().initialCheck()) {
                awaitInitialCheck(corruptionCheck.initialCheck());
            }
            member.run(
                    config,
                    corruptionCheck,
                    new MembershipCheck(member.engine.state(), member::fail, config, baseEnvironment.peers()));
            started = true;
            return member;
        } finally {
            if (!started && member != null) {
                member.close();
            }
        }
    }

    /// Waits for the initial corruption check, because nothing may be served before it passes.
    private static void awaitInitialCheck(CompletableFuture<Void> corruptionCheck) throws IOException {
        try {
            corruptionCheck.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof IOException ioError ? ioError : new IOException(e.getCause());
        }
    }

    private MemberRuntime(Disk disk, MemberConfig config, ChangeListener watchers, NodeEnvironment baseEnvironment)
            throws IOException {
        long pauseMillis = flagMillis(config, MemberSetting.COMPACTION_SLEEP_INTERVAL, COMPACTION_PAUSE_MILLIS);
        var shutdown = new Shutdown(baseEnvironment.onFatalError());
        var clock = new Scheduler(shutdown::fail);
        var publication = new CompletableFuture<Void>();
        this.scheduler = clock;
        this.published = publication;
        this.workers = new WorkerPools(shutdown::fail);
        var environment = baseEnvironment
                .withUrlResolver(new HostResolver())
                .withReadExecutor(workers.readExecutor())
                .withCompactionScheduler(step -> clock.schedule(step, pauseMillis))
                .withOnPublished(() -> publication.complete(null));
        this.engine = Engine.open(disk, config, watchers, environment, shutdown);
        this.localNode = new LocalNode(
                engine,
                workers.longReadExecutor(),
                workers.passwordExecutor(),
                workers.maintenanceExecutor(),
                workers.hashExecutor());
        this.leadershipHandover = new LeadershipHandover(
                engine.state(),
                engine.consensus(),
                baseEnvironment.transport(),
                baseEnvironment.time(),
                config.requestTimeoutNanos());
        this.successorWaitNanos = SUCCESSOR_WAIT_ELECTIONS * config.electionNanos();
    }

    private void run(MemberConfig config, CorruptionCheck corruptionCheck, MembershipCheck membershipCheck) {
        engine.loops().forEach(Loop::start);
        var timers = engine.timers();
        timers.tick();
        scheduler.scheduleAtFixedRate(
                new CoalescingTicker(timers::tick, engine.environment().time(), config.tickMillis()),
                config.tickMillis());
        long commitMillis = flagMillis(config, MemberSetting.BACKEND_BATCH_INTERVAL, COMMIT_MILLIS);
        scheduler.scheduleAtFixedRate(timers::commitIfBusy, commitMillis);
        scheduler.scheduleAtFixedRate(timers::commit, IDLE_COMMIT_INTERVALS * commitMillis);
        scheduler.scheduleAtFixedRate(timers::sweep, SWEEP_MILLIS);
        scheduler.scheduleAtFixedRate(timers::purge, PURGE_MILLIS);
        scheduler.scheduleAtFixedRate(membershipCheck::check, MembershipCheck.ROUND_MILLIS);
        var hashCheck = engine.newHashCheck(workers.hashExecutor(), HashCheck.Policy.of(config));
        scheduler.scheduleAtFixedRate(hashCheck::tick, SWEEP_MILLIS);
        var _ = published.thenRun(membershipCheck::confirm);
        var autopilot = localNode.autopilot();
        if (autopilot != null) {
            scheduler.scheduleAtFixedRate(autopilot::tick, config.tickMillis());
        }
        long checkNanos = config.clustering().checkIntervalNanos();
        if (checkNanos > 0) {
            LOG.info("enabled corruption checking with " + GoDuration.format(checkNanos) + " interval");
            scheduler.scheduleAtFixedRate(
                    corruptionCheck::periodicCheck, Math.max(1, TimeUnit.NANOSECONDS.toMillis(checkNanos)));
        }
        if (FeatureGate.COMPACT_HASH_CHECK.isEnabled(config.settings())) {
            scheduler.scheduleAtFixedRate(
                    corruptionCheck::compactHashCheck,
                    Math.max(
                            1,
                            config.settings()
                                    .get(MemberSetting.COMPACT_HASH_CHECK_TIME)
                                    .toMillis()));
        }
    }

    /// Returns the value of a duration flag, or `defaultMillis` if it is 0.
    private static long flagMillis(MemberConfig config, Setting<Duration> flag, long defaultMillis) {
        var value = config.settings().get(flag);
        return value.isPositive() ? Math.max(1, value.toMillis()) : defaultMillis;
    }

    /// Returns the entry point for client requests.
    public Node node() {
        return localNode;
    }

    /// Returns the receiver of peer messages.
    public RaftReceiver raftReceiver() {
        return engine.receiver();
    }

    /// Reports a fatal error in a component that serves this member. The member stops as if it had failed itself.
    public void fail(Throwable cause) {
        engine.shutdown().fail(cause);
    }

    /// Completes when the member's name and URLs are published through raft. It may then serve clients.
    public CompletableFuture<Void> published() {
        var autopilot = localNode.autopilot();
        return autopilot == null
                ? published.copy()
                : published.thenCompose(
                        _ -> autopilot.promoted().completeOnTimeout(null, PROMOTION_MILLIS, TimeUnit.MILLISECONDS));
    }

    /// Returns the MVCC store, for watchers.
    public Store store() {
        return engine.machine().store();
    }

    /// See [Engine#attach].
    public void attach(HeapPool pool) {
        engine.attach(pool);
    }

    /// Returns the engine, from which metrics are read.
    public Engine engine() {
        return engine;
    }

    /// Transfers leadership if this member is the leader and another can take over. Call it before [#close], while
    /// peers are still reachable. Blocks for at most the request timeout and [#SUCCESSOR_WAIT_ELECTIONS].
    public void transferLeadership() throws InterruptedException {
        engine.failover().onStopping();
        leadershipHandover.awaitPreferredSuccessor(successorWaitNanos);
        leadershipHandover.run();
    }

    /// See [LeadershipHandover#lingerForQuorum].
    public void lingerForQuorum(BooleanSupplier hasStreams) throws InterruptedException {
        leadershipHandover.lingerForQuorum(hasStreams);
    }

    /// Fails pending requests, stops the loops, commits all applied changes and closes the files.
    @Override
    public void close() throws IOException {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        engine.failover().barrier().drain();
        scheduler.stop();
        engine.shutdown().rejectRequests();
        workers.close();
        engine.machine().backend().stopDefragmenting();
        boolean interrupted = false;
        for (var loop : engine.loops()) {
            // Wait even if interrupted: closing a file that a loop is writing is never safe.
            interrupted |= stop(loop);
        }
        try {
            if (!interrupted && !workers.awaitTermination()) {
                LOG.warning("a long read is still running; closing anyway");
            }
        } catch (InterruptedException _) {
            interrupted = true;
        }
        try {
            engine.close();
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static boolean stop(Loop<?> loop) {
        boolean interrupted = false;
        while (true) {
            try {
                loop.stop();
                return interrupted;
            } catch (InterruptedException _) {
                interrupted = true;
            }
        }
    }
}
