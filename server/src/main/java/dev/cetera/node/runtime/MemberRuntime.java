package dev.cetera.node.runtime;

import dev.cetera.apply.StateMemory;
import dev.cetera.disk.Disk;
import dev.cetera.golang.GoDuration;
import dev.cetera.logs.Log;
import dev.cetera.loop.CoalescingTicker;
import dev.cetera.loop.Loop;
import dev.cetera.loop.Scheduler;
import dev.cetera.mvcc.ChangeListener;
import dev.cetera.mvcc.Store;
import dev.cetera.node.Node;
import dev.cetera.node.bootstrap.HostResolver;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.request.LocalNode;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// A running member: an [Engine] with a thread per loop, a scheduler, and workers for long operations.
///
/// Thread-safe.
public final class MemberRuntime implements AutoCloseable {
    /// How often what was applied goes to the backend file, as in etcd.
    private static final long COMMIT_MILLIS = 100;

    /// How often expired leases and requests are looked for, as in etcd.
    private static final long SWEEP_MILLIS = 500;

    /// How often old files are deleted, as in etcd.
    private static final long PURGE_MILLIS = 30_000;

    /// Between two pieces of a compaction, so that the disk is there for others too.
    private static final long COMPACTION_PAUSE_MILLIS = 10;

    private static final Log LOG = Log.of("etcdserver");

    private final Engine engine;
    private final Store store;
    private final LocalNode localNode;
    private final LeadershipHandover leadershipHandover;
    private final Scheduler scheduler = new Scheduler(this::fail);
    private final WorkerPools workers = new WorkerPools(this::fail);
    private final CompletableFuture<Void> published = new CompletableFuture<>();
    private final AtomicBoolean closed = new AtomicBoolean();

    /// Opens the data directory and starts to work on it. The member may serve once [#published] is complete.
    ///
    /// @param watchers told of every change, in order, on the thread that applies; must not block
    /// @param around   by the system's time. Who is told there that the member can't go on (a failed sync, a
    ///                 damaged file, a bug of ours) must end the process at once, without [#close]; who is told
    ///                 that it was removed must close it. What the member's own threads do is set here
    /// @throws StartException when the directory or the flags don't allow a start
    /// @throws IOException    when the disk fails or a file is damaged
    public static MemberRuntime start(Disk disk, MemberConfig config, ChangeListener watchers, NodeEnvironment around)
            throws IOException {
        boolean restarts = Wal.exists(disk, config.logDir());
        boolean started = false;
        MemberRuntime member = null;
        try {
            member = new MemberRuntime(disk, config, watchers, around);
            StartupMaintenance.run(member.engine.machine(), config.settings());
            var check = CorruptionCheck.of(member.engine, member.workers.keyHashes());
            if (restarts && config.clustering().initialCheck()) {
                await(check.initial());
            }
            member.run(config, check, new MembershipCheck(member.engine, config, around.peers()));
            started = true;
            return member;
        } finally {
            if (!started && member != null) {
                member.close();
            }
        }
    }

    /// Blocks, as nothing is served before the answer is known.
    private static void await(CompletableFuture<Void> check) throws IOException {
        try {
            check.join();
        } catch (CompletionException failed) {
            throw failed.getCause() instanceof IOException known ? known : new IOException(failed.getCause());
        }
    }

    private MemberRuntime(Disk disk, MemberConfig config, ChangeListener watchers, NodeEnvironment around)
            throws IOException {
        long pauseMillis = millis(config, "compaction-sleep-interval", COMPACTION_PAUSE_MILLIS);
        this.engine = Engine.open(
                disk,
                config,
                watchers,
                around.withResolve(new HostResolver())
                        .withReading(workers.readers())
                        .withContinueSoon(() -> scheduler.later(this::compactMore, pauseMillis))
                        .withPublished(() -> published.complete(null)));
        this.store = engine.machine().store();
        this.localNode = new LocalNode(
                engine, workers.longWork(), workers.passwords(), workers.maintenance(), workers.keyHashes());
        this.leadershipHandover =
                new LeadershipHandover(engine, engine.link(), engine.time(), config.requestTimeoutNanos());
    }

    private void run(MemberConfig config, CorruptionCheck check, MembershipCheck membershipCheck) {
        engine.loops().forEach(Loop::start);
        engine.tick();
        scheduler.every(new CoalescingTicker(engine::tick, engine.time(), config.tickMillis()), config.tickMillis());
        scheduler.every(engine::commit, millis(config, "backend-batch-interval", COMMIT_MILLIS));
        scheduler.every(engine::sweep, SWEEP_MILLIS);
        scheduler.every(engine::purge, PURGE_MILLIS);
        scheduler.every(membershipCheck::round, MembershipCheck.ROUND_MILLIS);
        var _ = published.thenRun(membershipCheck::confirm);
        long checkNanos = config.clustering().checkIntervalNanos();
        if (checkNanos > 0) {
            LOG.info("enabled corruption checking with " + GoDuration.text(checkNanos) + " interval");
            scheduler.every(check::round, Math.max(1, TimeUnit.NANOSECONDS.toMillis(checkNanos)));
        }
        if (config.settings().gate("CompactHashCheck")) {
            scheduler.every(
                    check::compactionRound,
                    Math.max(
                            1,
                            config.settings()
                                    .duration("compact-hash-check-time")
                                    .toMillis()));
        }
    }

    /// The value of a duration flag for which 0 selects a default.
    private static long millis(MemberConfig config, String flag, long fallback) {
        var given = config.settings().duration(flag);
        return given.isPositive() ? Math.max(1, given.toMillis()) : fallback;
    }

    private void compactMore() {
        engine.compactMore();
    }

    /// Where clients' requests go.
    public Node node() {
        return localNode;
    }

    /// Where other members' messages go.
    public RaftReceiver inbound() {
        return engine;
    }

    /// Whoever works for this member, and can't go on, says so here; the member stops as if it had failed
    /// itself.
    public void fail(Throwable why) {
        engine.fail(why);
    }

    /// Completes when the member's name and URLs have gone through the log, which is when it may serve
    /// clients.
    public CompletableFuture<Void> published() {
        return published.copy();
    }

    /// Completes if the member is found to differ from the majority of its cluster.
    public CompletableFuture<String> diverged() {
        return engine.diverged();
    }

    /// The keys and their history, for watchers.
    public Store store() {
        return store;
    }

    public StateMemory stateMemory() {
        return engine.machine().memory();
    }

    /// Returns the number of proposals that were refused to keep [#stateMemory] within its limit.
    public long growthRefusals() {
        return engine.growthRefusals();
    }

    /// Figures that are asked for instead of told.
    public Stats figures() {
        var status = engine.status();
        return new Stats(status.commit(), engine.appliedIndex(), engine.proposalsWaiting(), engine.walBytesWritten());
    }

    /// The member's progress counters.
    ///
    /// @param committed the index of the last committed entry
    /// @param applied the index of the last applied entry
    /// @param pending the number of proposals without a response
    /// @param walBytes the bytes written to the WAL since startup
    public record Stats(long committed, long applied, long pending, long walBytes) {}

    /// The file that holds what was applied.
    public dev.cetera.schema.Backend backend() {
        return engine.machine().backend();
    }

    /// Hands leadership on, if this member has it and another one can take it. To be called before [#close],
    /// while the others can still be reached; blocks no longer than a request may take.
    public void handOver() throws InterruptedException {
        leadershipHandover.run();
    }

    /// Refuses what is outstanding, lets the loops end and closes the files with all that was applied in them.
    @Override
    public void close() throws IOException {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        scheduler.stop();
        engine.refuseAll();
        workers.close();
        boolean interrupted = false;
        for (var loop : engine.loops()) {
            // Whoever hurries us can't make it safe to close a file that a loop is writing.
            interrupted |= stop(loop);
        }
        try {
            if (!interrupted && !workers.awaitEnd()) {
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
