package dev.cetera.lab.load;

import dev.cetera.api.Refusal;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.load.FootprintOptions.Phase;
import dev.cetera.lab.stats.Figures;
import dev.cetera.testkit.Await;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// The fill of one server, and the phases `restart` and `kill` of [Footprint]. Each figure is printed when it is
/// measured. Confined to one thread.
final class FootprintRun {
    static final String QUOTA_FLAG = "--quota-backend-bytes=" + (64L << 30);

    private static final Duration LOAD_TIMEOUT = Duration.ofMinutes(30);

    /// The transactions in flight during a fill: enough to overlap the server's syncs with its other work.
    private static final int FILL_WRITERS = 4;

    private final FootprintOptions options;
    private final Dataset dataset;
    private final Settings settings;
    private final Program program;
    private final Member member;
    private final Figures figures;
    private final PrintStream progress = System.err;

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
            if (options.phases.contains(Phase.RESTART)) {
                measureRestart();
            }
            if (options.phases.contains(Phase.KILL)) {
                measureKill();
            }
        } catch (RuntimeException | AssertionError e) {
            // The log is about to be deleted with the data.
            println("failed; its log ends:\n" + member.logTail());
            throw e;
        }
    }

    // Phases

    private void measureEmpty() throws IOException, InterruptedException {
        add("start with no keys, s", startEmpty());
        addSettledMemory("with no keys");
        // The baseline of the later starts. Unlike the first, it includes no bootstrap and no warm-up of the lab.
        member.terminate();
        add("restart with no keys, s", startEmpty());
    }

    private void fill() throws IOException, InterruptedException {
        println("writes " + settings.keys() + " keys");
        try (var probes = new Probes(endpoints(), dataset, dataset::randomGetIfPresent)) {
            // Otherwise the longest wait would be that of the first requests, which load classes on both sides.
            Stopwatch.sleep(options.settleSeconds);
            double seconds = addLatencies("fill", probes, () -> writeKeys(member, dataset, this::println));
            add("fill: puts per second", settings.keys() / seconds);
        }
        addSettledMemory("with the keys");
        addFiles("with the keys");
    }

    private void measureRestart() throws IOException, InterruptedException {
        add("end, s", Stopwatch.seconds(member::terminate));
        add("start with the keys, s", startWithKeys());
        addSettledMemory("after that start");
    }

    private void measureKill() throws IOException, InterruptedException {
        try (var scheduler = Meter.newScheduler();
                var connections = new Connections(endpoints(), settings.connections())) {
            var meter = new Meter(Long.MAX_VALUE, scheduler);
            try {
                // Another seed than that of the probes, so that the load does not repeat their keys.
                long seed = new SplittableRandom(1).nextLong();
                new UnaryLoad(settings.withSeed(seed), connections, meter, dataset::randomPut).start();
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

    private double startEmpty() throws IOException, InterruptedException {
        return FirstRead.measureSeconds(member, () -> member.launch(program, QUOTA_FLAG), dataset.get(0), _ -> true);
    }

    private double startWithKeys() throws IOException, InterruptedException {
        return startWithKeys(member, program, dataset);
    }

    /// Starts a member that holds `dataset`, and returns the seconds until it has served the last key.
    static double startWithKeys(Member member, Program program, Dataset dataset)
            throws IOException, InterruptedException {
        var lastKey = dataset.get(dataset.settings().keys() - 1);
        return FirstRead.measureSeconds(member, () -> member.launch(program, QUOTA_FLAG), lastKey, response -> {
            if (response.getKvsCount() != 1) {
                throw new IllegalStateException("the last key is missing after a start");
            }
            return true;
        });
    }

    /// Writes all keys of `dataset`, and passes lines of progress to `log`.
    static void writeKeys(Member member, Dataset dataset, Consumer<String> log) {
        long start = System.nanoTime();
        try (var connections = new Connections(List.of(member.endpoint()), 1)) {
            new Fill(dataset, dataset.settings().keys(), connections.channel(0))
                    .run(
                            FILL_WRITERS,
                            written -> log.accept(String.format(
                                    Locale.ROOT, "%,d keys after %.0f s", written, (System.nanoTime() - start) / 1e9)));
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

    private void addSettledMemory(String stage) throws IOException, InterruptedException {
        Stopwatch.sleep(options.settleSeconds);
        add("memory " + stage + ", MB", ProcessFigures.of(member.pid()).residentBytes() / 1e6);
        add("unreclaimable " + stage + ", MB", ProcessFigures.unreclaimableBytes(member.pid()) / 1e6);
    }

    private void addFiles(String stage) {
        add("file " + stage + ", MB", DiskFigures.size(member.dataDir().resolve("member/snap/db")) / 1e6);
        add("index " + stage + ", MB", DiskFigures.size(member.dataDir().resolve("member/index")) / 1e6);
    }

    private void add(String title, double value) {
        figures.add(title, program.name(), value);
        println(title.strip() + String.format(Locale.ROOT, ": %.2f", value));
    }

    private void println(String line) {
        progress.println("  " + program.name() + " " + line);
    }
}
