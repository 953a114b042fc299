package dev.cetera.lab.load;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DefragmentRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.stats.Figures;
import dev.cetera.testkit.Await;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.ObjDoubleConsumer;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The `bin/lab pauses` command, which measures the latency of a light load while the server runs expensive operations.
@Command(
        name = "pauses",
        sortOptions = false,
        usageHelpWidth = 110,
        description = "Measures the latency of a light, steady load during expensive server operations: watch"
                + " catch-up, snapshot, defragmentation, compaction with the shrinking that follows, and full"
                + " lists. --crowds adds floods of clients, including misbehaving ones. Latency is measured from"
                + " each request's scheduled time, so no stall is missed.",
        mixinStandardHelpOptions = true)
public final class Pauses implements Callable<Integer> {
    private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(5);
    private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[1]);

    @Spec
    private @Nullable CommandSpec spec;

    @Mixin
    private ServerOptions serverOptions;

    @Mixin
    private DatasetOptions datasetOptions = new DatasetOptions(100_000);

    @Option(
            names = "--history",
            description = "Revisions that a watcher reads and that are then compacted (default: ${DEFAULT-VALUE}).")
    private int history = 500_000;

    @Option(names = "--lists", description = "Number of concurrent full lists (default: ${DEFAULT-VALUE}).")
    private int lists = 20;

    @Option(
            names = "--least",
            paramLabel = "SECONDS",
            description = "Minimum measurement time per scenario (default: ${DEFAULT-VALUE}).")
    private double minSeconds = 5;

    @Option(
            names = "--warm-up",
            paramLabel = "SECONDS",
            description = "Warm-up under the light load before the first scenario (default: ${DEFAULT-VALUE}).")
    private double warmUpSeconds = 15;

    @Option(
            names = "--follower",
            description = "Instead, measure the leader of three members while a follower that missed the history"
                    + " catches up.")
    private boolean follower;

    @Option(
            names = "--hashes",
            description = "Instead, measure a follower of each server in one cluster, while a follower scans its"
                    + " backend for a comparison of hashes.")
    private boolean hashes;

    @Option(
            names = "--crowds",
            description = "Also measure during the floods set by the next four options, in sequence.")
    private boolean withFloods;

    @Option(
            names = "--skip-release",
            description = "Do not wait for disk space to be released, which takes about a minute per gigabyte.")
    private boolean skipRelease;

    @Option(
            names = "--clients",
            description = "Number of clients that put as fast as possible (default: ${DEFAULT-VALUE}).")
    private int clients = 16_000;

    @Option(
            names = "--watchers",
            description = "Number of watchers, one key each, all on one stream (default: ${DEFAULT-VALUE}).")
    private int watchers = 10_000;

    @Option(names = "--sockets", description = "Number of idle connections (default: ${DEFAULT-VALUE}).")
    private int sockets = 20_000;

    @Option(
            names = "--slow",
            description = "Number of clients that send one byte per second (default: ${DEFAULT-VALUE}).")
    private int slowClients = 500;

    @Mixin
    private MixOptions mixOptions = new MixOptions();

    private final PrintStream progress = System.err;

    public Pauses() {
        this(new ServerOptions());
    }

    Pauses(ServerOptions serverOptions) {
        this.serverOptions = serverOptions;
    }

    /// An operation that keeps the server busy. It returns when the operation is complete.
    private interface Work {
        void run() throws IOException, InterruptedException, ExecutionException;
    }

    /// The measurements of one scenario on one server.
    private record ScenarioResult(
            String work,
            String server,
            double seconds,
            Histogram puts,
            Histogram gets,
            long peakBytes,
            long fileBytes) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        var commandLine = Objects.requireNonNull(spec).commandLine();
        var out = commandLine.getOut();
        if (!mixOptions.areValid()) {
            throw new ParameterException(commandLine, "expected sizes of at least 1, and --soak only with --mix");
        }
        if (!mixOptions.loads.isEmpty()) {
            return new Mix(mixOptions, serverOptions, minSeconds, warmUpSeconds, out).run() ? 0 : 1;
        }
        var figures =
                new Figures(serverOptions.programs().stream().map(Program::name).toList());
        if (hashes) {
            var dataset = new Dataset(Settings.saturating(datasetOptions, history), KeyLayout.HEX);
            var hashPauses = new HashPauses(dataset, minSeconds, warmUpSeconds, figures);
            serverOptions.withNewCluster(3, cluster -> hashPauses.measure(cluster, serverOptions.programs()));
        } else {
            for (Program program : serverOptions.programs()) {
                serverOptions.withNewCluster(
                        follower ? 3 : 1, cluster -> measure(program, cluster).forEach(line -> add(figures, line)));
            }
        }
        out.print(figures.table());
        out.flush();
        return 0;
    }

    private List<ScenarioResult> measure(Program program, Cluster cluster) throws IOException, InterruptedException {
        cluster.start(Collections.nCopies(cluster.members().size(), program));
        var leader = cluster.leader();
        var target = new Target(program.name(), List.of(leader.endpoint()), List.of(leader.pid()));
        var laggingFollower = follower ? cluster.membersExcept(leader).getFirst() : null;
        Settings writeSettings = Settings.saturating(datasetOptions, history);

        progress.println(
                program.name() + ": writes " + datasetOptions.keys() + " keys and " + history + " revisions of them");
        var dataset = new Dataset(writeSettings, KeyLayout.HEX);
        try (var connections = new Connections(target.endpoints(), 1)) {
            new Fill(dataset, writeSettings.keys(), connections.channel(0)).run(1, _ -> {});
        }
        if (laggingFollower != null) {
            laggingFollower.suspend();
        }
        long firstRevision;
        try (var connections = new Connections(target.endpoints(), writeSettings.connections())) {
            firstRevision = CatchUpLoad.writeHistory(writeSettings, connections);
        }

        try (var scheduler = Meter.newScheduler();
                var workConnections = new Connections(target.endpoints(), 4);
                var probes = new Probes(target.endpoints(), dataset, dataset::randomGet)) {
            try {
                var scenarios = new Scenarios(
                        target,
                        leader.dataDir().resolve("member/snap/db").toRealPath(),
                        workConnections,
                        probes,
                        scheduler);
                return laggingFollower == null
                        ? scenarios.measureAll(firstRevision)
                        : scenarios.followerCatchUp(laggingFollower);
            } finally {
                scheduler.shutdownNow();
            }
        }
    }

    /// The server under test.
    private record Target(String name, List<String> endpoints, List<Long> pids) {}

    /// The scenarios that run in sequence on one server while the probes continue.
    private final class Scenarios {
        private final Target target;
        private final Path file;
        private final Connections workConnections;
        private final Probes probes;
        private final ScheduledExecutorService scheduler;
        private final ManagedChannel channel;
        private final List<ScenarioResult> lines = new ArrayList<>();

        Scenarios(
                Target target,
                Path file,
                Connections workConnections,
                Probes probes,
                ScheduledExecutorService scheduler) {
            this.scheduler = scheduler;
            this.target = target;
            this.file = file;
            this.workConnections = workConnections;
            this.probes = probes;
            this.channel = workConnections.channel(0);
        }

        private void begin() throws IOException, InterruptedException {
            measureDuring("warm-up", () -> Stopwatch.sleep(warmUpSeconds));
            lines.clear();
            measureDuring("nothing", () -> {});
        }

        /// Measures while the frozen follower resumes and catches up. It becomes healthy once it can read the committed
        /// entries.
        List<ScenarioResult> followerCatchUp(Member laggingFollower) throws IOException, InterruptedException {
            begin();
            measureDuring("follower catches up", () -> {
                laggingFollower.resume();
                laggingFollower.awaitHealthy(WAIT_TIMEOUT);
            });
            return lines;
        }

        List<ScenarioResult> measureAll(long firstRevision) throws IOException, InterruptedException {
            begin();
            measureDuring("watcher catches up", () -> catchUp(firstRevision));
            measureDuring(
                    "snapshot",
                    () -> MaintenanceGrpc.newBlockingStub(channel)
                            .snapshot(SnapshotRequest.getDefaultInstance())
                            .forEachRemaining(_ -> {}));
            measureDuring("defragment", () -> {
                var _ = MaintenanceGrpc.newBlockingStub(channel).defragment(DefragmentRequest.getDefaultInstance());
            });
            if (!skipRelease) {
                measureDuring(
                        "old file is released",
                        () -> Await.await("the old file is gone", WAIT_TIMEOUT, () -> !holdsOldFile()));
            }
            measureDuring("compaction", () -> compact(channel));
            if (!skipRelease) {
                measureDuring("the file shrinks", this::awaitShrunk);
            }
            // Run the lists late: the disk may stall while the OS reclaims the memory that this process used for them.
            measureDuring(lists + " full lists", this::list);
            if (withFloods) {
                measureFloods();
            }
            return lines;
        }

        private void measureFloods() throws IOException, InterruptedException {
            var connectionFloods = new ConnectionFloods(
                    target.endpoints(), Settings.saturating(datasetOptions, history), minSeconds, progress);
            measureDuring(clients + " clients put", () -> connectionFloods.put(clients));
            measureDuring(watchers + " watchers", () -> connectionFloods.watch(watchers));
            int idleClients = Sockets.capByFileLimit(sockets, progress);
            measureDuring(idleClients + " idle clients", () -> connectionFloods.holdIdleConnections(idleClients));
            measureDuring(slowClients + " slow clients", () -> connectionFloods.sendSlowly(slowClients));
        }

        private void measureDuring(String title, Work work) throws IOException, InterruptedException {
            progress.println(target.name() + ": " + title);
            for (long pid : target.pids()) {
                ProcessFigures.resetPeak(pid);
            }
            var _ = probes.takeSample();
            long startNanos = System.nanoTime();
            try {
                work.run();
            } catch (ExecutionException e) {
                throw new IOException(target.name() + ", " + title + ": " + e.getCause(), e);
            }
            long nanos = System.nanoTime() - startNanos;
            // Also wait for the responses to requests scheduled near the end.
            Stopwatch.sleep(Math.max(1, minSeconds - nanos / 1e9));
            Probes.Sample sample = probes.takeSample();
            lines.add(new ScenarioResult(
                    title,
                    target.name(),
                    nanos / 1e9,
                    sample.puts(),
                    sample.gets(),
                    ProcessFigures.ofAll(target.pids()).peakBytes(),
                    Files.size(file)));
            if (!sample.errors().isEmpty()) {
                progress.println(target.name() + ": " + title + ": probes failed: " + sample.errors());
            }
        }

        private void catchUp(long firstRevision) {
            var singleRunMeter = new Meter(1, scheduler);
            try (Load watcher = new CatchUpLoad(workConnections, singleRunMeter, 1, firstRevision, history)) {
                watcher.start();
                Await.await("the watcher has caught up", WAIT_TIMEOUT, watcher::isIdle);
            }
            if (!singleRunMeter.errors().isEmpty()) {
                throw new IllegalStateException("the watcher failed: " + singleRunMeter.errors());
            }
        }

        private boolean holdsOldFile() throws IOException {
            return ProcessFigures.openFiles(target.pids().getFirst()).contains(file + " (deleted)");
        }

        /// Waits until neither the file size nor the server's reported `dbSize`, which drops first, has
        /// decreased for the minimum measurement time. etcd's file never shrinks.
        private void awaitShrunk() throws IOException, InterruptedException {
            long previousBytes;
            long currentBytes = Files.size(file) + dbSize();
            do {
                previousBytes = currentBytes;
                Stopwatch.sleep(minSeconds);
                currentBytes = Files.size(file) + dbSize();
            } while (currentBytes < previousBytes);
        }

        private long dbSize() {
            return MaintenanceGrpc.newBlockingStub(channel)
                    .status(StatusRequest.getDefaultInstance())
                    .getDbSize();
        }

        private void list() throws InterruptedException, ExecutionException {
            var request = RangeRequest.newBuilder()
                    .setKey(ALL_KEYS)
                    .setRangeEnd(ALL_KEYS)
                    .build()
                    .toByteArray();
            try (var threads =
                    Executors.newThreadPerTaskExecutor(Thread.ofVirtual().factory())) {
                var responses = new ArrayList<Future<Integer>>();
                for (int i = 0; i < lists; i++) {
                    var connection = workConnections.channel(i);
                    responses.add(threads.submit(() ->
                            ClientCalls.blockingUnaryCall(connection, RawMethods.RANGE, CallOptions.DEFAULT, request)));
                }
                for (Future<Integer> response : responses) {
                    if (response.get() < datasetOptions.keys() * datasetOptions.valueSize()) {
                        throw new IllegalStateException("a list of " + response.get() + " bytes is too short");
                    }
                }
            }
        }
    }

    /// Compacts at the current revision and waits for the physical compaction.
    static void compact(Channel channel) {
        var kv = KVGrpc.newBlockingStub(channel);
        long revision = kv.range(RangeRequest.newBuilder().setKey(ALL_KEYS).build())
                .getHeader()
                .getRevision();
        var _ = kv.compact(CompactionRequest.newBuilder()
                .setRevision(revision)
                .setPhysical(true)
                .build());
    }

    private static void add(Figures figures, ScenarioResult line) {
        ObjDoubleConsumer<String> cost = (name, value) -> figures.add(line.work() + ": " + name, line.server(), value);
        cost.accept("duration, s", line.seconds());
        addLatencies("put", line.puts(), cost);
        addLatencies("get", line.gets(), cost);
        cost.accept("peak resident memory, MB", line.peakBytes() / 1e6);
        cost.accept("file at the end, MB", line.fileBytes() / 1e6);
    }

    static void addLatencies(String request, Histogram nanos, ObjDoubleConsumer<String> cost) {
        cost.accept(request + " p50, ms", nanos.getValueAtPercentile(50) / 1e6);
        cost.accept(request + " p99, ms", nanos.getValueAtPercentile(99) / 1e6);
        cost.accept(request + " p99.9, ms", nanos.getValueAtPercentile(99.9) / 1e6);
        cost.accept("longest " + request + ", ms", nanos.getMaxValue() / 1e6);
    }
}
