package dev.cetera.lab.load;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.MemberUpdateRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.load.CatchUpOptions.Phase;
import dev.cetera.lab.load.UnaryLoad.Request;
import dev.cetera.lab.stats.Figures;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/// The phases of [CatchUp] for one server. The second member is a learner, so that writes continue while it is behind.
/// Each figure is printed when it is measured. Confined to one thread.
final class CatchUpRun {
    private static final int CLIENTS = 200;
    private static final int CONNECTIONS = 10;

    /// The number of kills after which a start counts as making no progress.
    private static final int MAX_KILLS = 30;

    private final CatchUpOptions options;
    private final FilledStore store;
    private final Dataset dataset;
    private final Program program;
    private final Cluster cluster;
    private final Member leader;
    private final Figures figures;
    private final PrintStream progress = System.err;

    CatchUpRun(CatchUpOptions options, FilledStore store, Program program, Cluster cluster, Figures figures) {
        this.options = options;
        this.store = store;
        this.dataset = store.dataset();
        this.program = program;
        this.cluster = cluster;
        this.leader = cluster.member(0);
        this.figures = figures;
    }

    /// Runs the selected phases.
    ///
    /// @param successor the program that takes over this server's directory, or null for none
    void run(@Nullable Program successor) throws IOException, InterruptedException {
        boolean joins = options.has(Phase.JOIN) || options.has(Phase.RETURN);
        store.copyTo(leader.dataDir());
        double ownStartSeconds = start(program);
        if (successor != null && options.has(Phase.START)) {
            leader.terminate();
            add(successor, "first start on etcd's directory, s", start(successor));
            add(program, "first start on etcd's directory, s", ownStartSeconds);
            leader.terminate();
            if (joins || options.has(Phase.KILLED)) {
                var _ = start(program);
            }
        }
        if (joins) {
            catchUpUnderWrites();
        }
        if (successor != null && options.has(Phase.KILLED)) {
            leader.terminate();
            startWithKills(successor);
        }
    }

    private double start(Program server) throws IOException, InterruptedException {
        return FirstRead.measureSeconds(
                leader, () -> leader.launch(server, FilledStore.QUOTA_FLAG), lastKey(), response -> {
                    if (response.getKvsCount() != 1) {
                        throw new IllegalStateException("the last key is missing after a start");
                    }
                    return true;
                });
    }

    private RangeRequest lastKey() {
        return dataset.get(dataset.settings().keys() - 1);
    }

    private void startWithKills(Program server) throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        int kills = 0;
        while (!servesWithin(
                options.killIntervalSeconds, leader, server, lastKey(), response -> response.getKvsCount() == 1)) {
            if (++kills == MAX_KILLS) {
                throw new IOException("no start finished in " + kills + " attempts:\n" + leader.logTail());
            }
        }
        add(server, "first start with kills, s", (System.nanoTime() - startNanos) / 1e9);
        add(server, "  kills", kills);
    }

    /// Starts a member, and kills it unless it gives an `expected` response in time.
    private static boolean servesWithin(
            double seconds, Member member, Program server, RangeRequest read, Predicate<RangeResponse> expected)
            throws IOException, InterruptedException {
        member.launch(server, FilledStore.QUOTA_FLAG);
        var process = ProcessHandle.of(member.pid()).orElseThrow();
        var killTimer = new CompletableFuture<Boolean>()
                .completeOnTimeout(true, Math.round(seconds * 1000), TimeUnit.MILLISECONDS);
        var _ = killTimer.thenRun(process::destroyForcibly);
        try {
            var _ = FirstRead.measureSeconds(member, () -> {}, read, expected);
            return true;
        } catch (IOException e) {
            if (!killTimer.isDone()) {
                throw e;
            }
            return false;
        } finally {
            killTimer.cancel(false);
        }
    }

    private void catchUpUnderWrites() throws IOException, InterruptedException {
        // The store was filled by a member on another port.
        var update = MemberUpdateRequest.newBuilder()
                .setID(cluster.status(leader).getHeader().getMemberId())
                .addPeerURLs(leader.peerUrl());
        var _ = cluster.connection(leader).cluster(Duration.ofSeconds(30)).memberUpdate(update.build());
        Member learner = cluster.addLearner("m2", leader);
        learner.releasePorts();
        var value = ByteString.copyFrom(new byte[options.writeSize]);
        try (var scheduler = Meter.newScheduler();
                var connections = new Connections(List.of(leader.endpoint()), CONNECTIONS)) {
            var meter = new Meter(Long.MAX_VALUE, scheduler);
            try {
                var settings = dataset.settings().withClients(CLIENTS).withRate(putsPerSecond());
                new UnaryLoad(settings, connections, meter, random -> {
                            var put = dataset.put(random.nextInt(settings.keys())).toBuilder();
                            return new Request(
                                    RawMethods.PUT, put.setValue(value).build().toByteArray(), 1);
                        })
                        .start();
                Stopwatch.sleep(options.warmUpSeconds * 2 / 3);
                meter.reset();
                Stopwatch.sleep(options.warmUpSeconds / 3);
                add(program, "put p99 before the join, ms", meter.takeInterval().getValueAtPercentile(99) / 1e6);
                if (catchUp("join", learner, meter) && options.has(Phase.RETURN)) {
                    learner.kill();
                    Stopwatch.sleep(options.absenceSeconds);
                    var _ = catchUp("return", learner, meter);
                }
            } finally {
                meter.stop();
                scheduler.shutdownNow();
                learner.close();
            }
        }
    }

    /// Starts the learner, and waits until it is less than one second of writes behind the leader.
    ///
    /// @return false if it was killed at the timeout
    private boolean catchUp(String title, Member learner, Meter meter) throws IOException, InterruptedException {
        long snapshotsBefore = snapshotsSent();
        double cpuBefore = cpuSeconds(leader);
        meter.reset();
        long startNanos = System.nanoTime();
        boolean caughtUp = servesWithin(
                options.timeoutSeconds,
                learner,
                program,
                lastKey().toBuilder().setSerializable(true).build(),
                response -> response.getKvsCount() == 1
                        && response.getHeader().getRevision() + putsPerSecond()
                                > cluster.status(leader).getHeader().getRevision());
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        Histogram puts = meter.takeInterval();
        add(program, title + (caughtUp ? ", s" : ": not caught up after, s"), seconds);
        add(program, title + ": snapshots", (double) (snapshotsSent() - snapshotsBefore));
        add(program, title + ": written, MB/s", puts.getTotalCount() * 1e-6 * options.writeSize / seconds);
        add(program, title + ": put p99, ms", puts.getValueAtPercentile(99) / 1e6);
        add(program, title + ": longest put, ms", puts.getMaxValue() / 1e6);
        add(program, title + ": CPU time of the leader, s", cpuSeconds(leader) - cpuBefore);
        if (caughtUp) {
            add(program, title + ": CPU time of the learner, s", cpuSeconds(learner));
        }
        if (!meter.errors().isEmpty()) {
            progress.println("  " + program.name() + " " + title + ": puts failed: " + meter.errors());
        }
        return caughtUp;
    }

    private int putsPerSecond() {
        return options.writeBytesPerSecond / options.writeSize;
    }

    private long snapshotsSent() throws IOException, InterruptedException {
        return leader.get("/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith("etcd_network_snapshot_send_success{"))
                .mapToLong(line -> Math.round(Double.parseDouble(line.substring(line.lastIndexOf(' ')))))
                .sum();
    }

    private static double cpuSeconds(Member member) throws IOException {
        return ProcessFigures.of(member.pid()).cpuNanos() / 1e9;
    }

    private void add(Program measured, String title, double value) {
        figures.add(title, measured.name(), value);
        progress.println(String.format(Locale.ROOT, "  %s %s: %.2f", measured.name(), title.strip(), value));
    }
}
