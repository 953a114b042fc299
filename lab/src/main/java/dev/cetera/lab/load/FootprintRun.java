package dev.cetera.lab.load;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.DefragmentRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.load.FootprintOptions.Phase;
import dev.cetera.lab.load.UnaryLoad.Request;
import dev.cetera.lab.stats.Figures;
import dev.cetera.testkit.Await;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;

/// The phases of [Footprint] for one server. Each figure is printed when it is measured. Confined to one thread.
final class FootprintRun {
    private static final Duration LOAD_TIMEOUT = Duration.ofMinutes(30);

    /// The transactions in flight during a fill: enough to overlap the server's syncs with its other work.
    private static final int FILL_WRITERS = 4;

    private static final int WARM_CLIENTS = 100;
    private static final int FEW_OVERWRITES = 1000;
    private static final int COMPACTIONS_AMONG_OVERWRITES = 10;

    private final FootprintOptions options;
    private final Dataset dataset;
    private final Settings settings;
    private final Program program;
    private final Member member;
    private final Figures figures;
    private final PrintStream progress = System.err;

    /// Seeds each load differently, so that it does not repeat the keys of the previous one.
    private final SplittableRandom seeds = new SplittableRandom(1);

    FootprintRun(FootprintOptions options, Dataset dataset, Program program, Cluster cluster, Figures figures) {
        this.options = options;
        this.dataset = dataset;
        this.settings = dataset.settings();
        this.program = program;
        this.member = cluster.member(0);
        this.figures = figures;
    }

    void run() throws IOException, InterruptedException {
        try {
            measureEmpty();
            fill();
            for (Phase phase : Phase.values()) {
                if (options.phases.contains(phase)) {
                    println("phase " + phase);
                    run(phase);
                }
            }
        } catch (RuntimeException | AssertionError e) {
            // The log is about to be deleted with the data.
            println("failed; its log ends:\n" + member.logTail());
            throw e;
        }
    }

    private void run(Phase phase) throws IOException, InterruptedException {
        switch (phase) {
            case REQUESTS -> measureRequests();
            case COMPACTION -> measureCompactions();
            case RESTART -> measureRestart();
            case OVERWRITES -> measureOverwrites();
            case WATCHERS -> measureWatchers();
            case SOCKETS -> measureSockets();
            case PAUSES -> measurePauses();
            case KILL -> kill();
        }
    }

    // Phases

    private void measureEmpty() throws IOException, InterruptedException {
        add("start with no keys, s", start(member, dataset.get(0), _ -> true));
        addSettledMemory("with no keys", member);
        if (options.phases.contains(Phase.RESTART) || options.phases.contains(Phase.KILL)) {
            // The baseline of the later starts. Unlike the first, it includes no bootstrap and no warm-up of the lab.
            member.terminate();
            add("restart with no keys, s", start(member, dataset.get(0), _ -> true));
        }
    }

    private void fill() throws IOException, InterruptedException {
        println("writes " + settings.keys() + " keys");
        try (var probes = new Probes(endpoints(), dataset, dataset::randomGetIfPresent)) {
            // Otherwise the longest wait would be that of the first requests, which load classes on both sides.
            Stopwatch.sleep(options.settleSeconds);
            double seconds = addLatencies("fill", probes, () -> writeFirstKeys(settings.keys()));
            add("fill: puts per second", settings.keys() / seconds);
        }
        addSettledMemory("with the keys", member);
        addFiles("with the keys");
    }

    private void measureRequests() throws IOException {
        add("CPU per warm put, us", medianMicros(dataset::randomPut));
        add("CPU per warm get, us", medianMicros(dataset::randomGet));
    }

    private double medianMicros(Function<SplittableRandom, Request> requests) throws IOException {
        var micros = new double[options.rounds];
        try (var connections = new Connections(endpoints(), WARM_CLIENTS / 10)) {
            Settings clients = settings.withClients(WARM_CLIENTS);
            send(clients, connections, requests, options.requests);
            for (int round = 0; round < micros.length; round++) {
                double cpuBefore = cpuSeconds();
                send(clients, connections, requests, options.requests);
                micros[round] = (cpuSeconds() - cpuBefore) * 1e6 / options.requests;
            }
        }
        return median(micros);
    }

    /// Measures each compaction together with the second that follows it, in which a server may finish its work.
    private void measureCompactions() throws IOException, InterruptedException {
        double pause = Math.min(1, options.settleSeconds);
        var seconds = new double[options.rounds];
        var cpu = new double[options.rounds];
        var cpuAboveIdle = new double[options.rounds];
        try (var connections = new Connections(endpoints(), 1)) {
            Pauses.compact(connections.channel(0));
            Stopwatch.sleep(options.settleSeconds);
            for (int round = 0; round < cpu.length; round++) {
                send(settings.withClients(WARM_CLIENTS), connections, dataset::randomPut, FEW_OVERWRITES);
                Stopwatch.sleep(pause);
                double cpuBeforeIdle = cpuSeconds();
                double idleSeconds = Stopwatch.seconds(() -> Stopwatch.sleep(pause));
                double cpuBefore = cpuSeconds();
                seconds[round] = Stopwatch.seconds(() -> Pauses.compact(connections.channel(0)));
                Stopwatch.sleep(pause);
                cpu[round] = cpuSeconds() - cpuBefore;
                double idleCpu = pause > 0 ? (cpuBefore - cpuBeforeIdle) / idleSeconds * (seconds[round] + pause) : 0;
                cpuAboveIdle[round] = Math.max(0, cpu[round] - idleCpu);
            }
        }
        add("compaction of 1,000 overwrites, s", median(seconds));
        add("  CPU, s", median(cpu));
        add("  CPU above idle, s", median(cpuAboveIdle));
    }

    private void measureRestart() throws IOException, InterruptedException {
        add("end, s", Stopwatch.seconds(member::terminate));
        add("start with the keys, s", startWithKeys());
        addSettledMemory("after that start", member);
    }

    private void measureOverwrites() throws IOException, InterruptedException {
        if (options.overwrites <= 0) {
            return;
        }
        int putsPerCompaction = Math.max(1, options.overwrites / COMPACTIONS_AMONG_OVERWRITES);
        long writtenBefore = DiskFigures.writtenBytes(member.dataDir());
        double cpuBefore = cpuSeconds();
        try (var connections = new Connections(endpoints(), settings.connections())) {
            for (int i = 0; i < COMPACTIONS_AMONG_OVERWRITES; i++) {
                send(settings, connections, dataset::randomPut, putsPerCompaction);
                Pauses.compact(connections.channel(0));
            }
        }
        double puts = (double) COMPACTIONS_AMONG_OVERWRITES * putsPerCompaction;
        add("written to disk per put, bytes", (DiskFigures.writtenBytes(member.dataDir()) - writtenBefore) / puts);
        add("CPU per put, us", (cpuSeconds() - cpuBefore) * 1e6 / puts);
        addSettledMemory("after the overwrites", member);
        addFiles("after the overwrites");
    }

    private void measureWatchers() throws IOException {
        int watchers = Math.min(options.watchers, settings.keys());
        try (var scheduler = Meter.newScheduler();
                var connections = new Connections(endpoints(), settings.connections());
                var _ = new WatchLoad(settings, connections, new Meter(0, scheduler), watchers, 1, 1)) {
            addMemory("with watchers", member);
            scheduler.shutdownNow();
        }
    }

    private void measureSockets() throws IOException {
        try (var _ = new Sockets(member.endpoint(), Sockets.capByFileLimit(options.sockets, progress), progress)) {
            addMemory("with connections", member);
        }
    }

    private void measurePauses() throws IOException, InterruptedException {
        writeFirstKeys(Math.min(options.historyKeys, settings.keys()));
        try (var connections = new Connections(endpoints(), 1);
                var probes = new Probes(endpoints(), dataset, dataset::randomGet)) {
            var channel = connections.channel(0);
            Stopwatch.sleep(options.settleSeconds);
            addLatencies("background", probes, () -> Stopwatch.sleep(2 * options.settleSeconds));
            addLatencies("large compaction", probes, () -> Pauses.compact(channel));
            addLatencies("defragmentation", probes, () -> {
                var _ = MaintenanceGrpc.newBlockingStub(channel).defragment(DefragmentRequest.getDefaultInstance());
            });
        }
        addMemory("after the defragmentation", member);
        addFiles("after the defragmentation");
    }

    private void kill() throws IOException, InterruptedException {
        try (var scheduler = Meter.newScheduler();
                var connections = new Connections(endpoints(), settings.connections())) {
            var meter = new Meter(Long.MAX_VALUE, scheduler);
            try {
                new UnaryLoad(settings.withSeed(seeds.nextLong()), connections, meter, dataset::randomPut).start();
                awaitResponses(meter, options.logEntries);
                member.kill();
            } finally {
                meter.stop();
                scheduler.shutdownNow();
            }
        }
        add("start after a kill, s", startWithKeys());
    }

    // Actions

    private double startWithKeys() throws IOException, InterruptedException {
        return start(member, dataset.get(settings.keys() - 1), response -> {
            if (response.getKvsCount() != 1) {
                throw new IllegalStateException("the last key is missing after a start");
            }
            return true;
        });
    }

    private double start(Member server, RangeRequest read, Predicate<RangeResponse> expected)
            throws IOException, InterruptedException {
        String quota = "--quota-backend-bytes=" + options.quotaBytes;
        return FirstRead.measureSeconds(server, () -> server.launch(program, quota), read, expected);
    }

    private void writeFirstKeys(int keys) {
        long start = System.nanoTime();
        try (var connections = new Connections(endpoints(), 1)) {
            new Fill(dataset, keys, connections.channel(0))
                    .run(
                            FILL_WRITERS,
                            written -> println(String.format(
                                    Locale.ROOT, "%,d keys after %.0f s", written, (System.nanoTime() - start) / 1e9)));
        }
    }

    /// Sends requests until `count` have succeeded. Repeats those that the server refuses because of its load.
    private void send(
            Settings clients, Connections connections, Function<SplittableRandom, Request> requests, int count) {
        try (var scheduler = Meter.newScheduler()) {
            for (long remaining = count; remaining > 0; ) {
                var meter = new Meter(remaining, scheduler);
                var load = new UnaryLoad(clients.withSeed(seeds.nextLong()), connections, meter, requests);
                load.start();
                Await.await(remaining + " requests are done", LOAD_TIMEOUT, () -> load.isIdle() || hasFailed(meter));
                meter.stop();
                remaining -= meter.takeInterval().getTotalCount();
                requireNoFailure(meter);
            }
        }
    }

    private static void awaitResponses(Meter meter, int count) {
        var responses = new AtomicLong();
        Await.await(
                count + " requests are done",
                LOAD_TIMEOUT,
                () -> responses.addAndGet(meter.takeInterval().getTotalCount()) >= count || hasFailed(meter));
        requireNoFailure(meter);
    }

    private static boolean hasFailed(Meter meter) {
        return meter.errors().keySet().stream().anyMatch(error -> !error.endsWith(Refusal.TOO_MANY_REQUESTS.text()));
    }

    private static void requireNoFailure(Meter meter) {
        if (hasFailed(meter)) {
            throw new IllegalStateException("requests failed: " + meter.errors());
        }
    }

    private List<String> endpoints() {
        return List.of(member.endpoint());
    }

    // Figures

    /// Adds the duration of `work`, which it also returns, and the latency of the probes during and just after it.
    private double addLatencies(String title, Probes probes, Stopwatch.Step work)
            throws IOException, InterruptedException {
        var _ = probes.takeSample();
        double seconds = Stopwatch.seconds(work);
        // Requests that were delayed until the end are still in flight.
        Stopwatch.sleep(Math.max(0.25, options.settleSeconds / 2));
        Probes.Sample sample = probes.takeSample();
        add(title + ", s", seconds);
        add(title + ": put p99, ms", sample.puts().getValueAtPercentile(99) / 1e6);
        add(title + ": longest put, ms", sample.puts().getMaxValue() / 1e6);
        add(title + ": get p99, ms", sample.gets().getValueAtPercentile(99) / 1e6);
        add(title + ": longest get, ms", sample.gets().getMaxValue() / 1e6);
        if (!sample.errors().isEmpty()) {
            println(title + ": probes failed: " + sample.errors());
            add(
                    title + ": failed requests",
                    sample.errors().values().stream()
                            .mapToDouble(Long::doubleValue)
                            .sum());
        }
        return seconds;
    }

    private void addSettledMemory(String stage, Member server) throws IOException, InterruptedException {
        Stopwatch.sleep(options.settleSeconds);
        addMemory(stage, server);
    }

    private void addMemory(String stage, Member server) throws IOException {
        add("memory " + stage + ", MB", ProcessFigures.of(server.pid()).residentBytes() / 1e6);
        add("unreclaimable " + stage + ", MB", ProcessFigures.unreclaimableBytes(server.pid()) / 1e6);
    }

    private void addFiles(String stage) {
        add("file " + stage + ", MB", DiskFigures.size(member.dataDir().resolve("member/snap/db")) / 1e6);
        add("index " + stage + ", MB", DiskFigures.size(member.dataDir().resolve("member/index")) / 1e6);
    }

    private double cpuSeconds() throws IOException {
        return ProcessFigures.of(member.pid()).cpuNanos() / 1e9;
    }

    private static double median(double[] values) {
        double[] sorted = Arrays.stream(values).sorted().toArray();
        return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
    }

    private void add(String title, double value) {
        figures.add(title, program.name(), value);
        println(title.strip() + String.format(Locale.ROOT, ": %.2f", value));
    }

    private void println(String line) {
        progress.println("  " + program.name() + " " + line);
    }
}
