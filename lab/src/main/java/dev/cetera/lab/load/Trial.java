package dev.cetera.lab.load;

import dev.cetera.lab.cluster.ClusterTls;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/// Runs one workload on one server: warms up, measures, and drains the requests in flight.
final class Trial {
    /// The server under test.
    ///
    /// @param pids its process IDs, if they are local and known
    /// @param tls its TLS configuration, or null for plaintext
    record Target(
            String name,
            List<String> endpoints,
            List<Long> pids,
            @Nullable ClusterTls tls) {
        Target(String name, List<String> endpoints, List<Long> pids) {
            this(name, endpoints, pids, null);
        }

        Target {
            endpoints = List.copyOf(endpoints);
            pids = List.copyOf(pids);
        }
    }

    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Settings settings;
    private final Progress progress;

    Trial(Settings settings, Progress progress) {
        this.settings = settings;
        this.progress = progress;
    }

    /// Writes every key of the key space, so that reads find data.
    void fill(Target target) {
        try (var connections = Connections.connect(target, 1)) {
            new Fill(new Dataset(settings, KeyLayout.HEX), settings.keys(), connections.channel(0)).run(1, _ -> {});
        }
    }

    /// Runs the row's workload. A run by duration starts measuring after `warmUp`.
    Result run(Target target, Row row, Duration warmUp) throws IOException, InterruptedException {
        try (var scheduler = Meter.newScheduler();
                var connections = Connections.connect(target, row.settings().connections())) {
            var meter = new Meter(settings.totalRequests() == 0 ? Long.MAX_VALUE : settings.totalRequests(), scheduler);
            try (Load load = row.workload().open(row.settings(), connections, meter)) {
                return measure(target, row, warmUp, meter, load);
            } finally {
                meter.stop();
                scheduler.shutdownNow();
            }
        }
    }

    private Result measure(Target target, Row row, Duration warmUp, Meter meter, Load load)
            throws IOException, InterruptedException {
        boolean byTime = settings.totalRequests() == 0;
        progress.begin(target.name() + " " + row.title());
        long durationNanos = byTime ? settings.duration().toNanos() : Long.MAX_VALUE;
        if (byTime) {
            load.start();
            collectLatencies(meter, load, warmUp.toNanos(), new Histogram(3));
            meter.reset();
        }
        for (long pid : target.pids()) {
            ProcessFigures.resetPeak(pid);
        }
        long serverCpu = cpuNanos(target);
        long clientCpu = ProcessFigures.of(ProcessHandle.current().pid()).cpuNanos();
        if (!byTime) {
            load.start();
        }
        var latency = new Histogram(3);
        long nanos = collectLatencies(meter, load, durationNanos, latency);
        clientCpu = ProcessFigures.of(ProcessHandle.current().pid()).cpuNanos() - clientCpu;
        serverCpu = cpuNanos(target) - serverCpu;
        meter.stop();
        awaitIdle(load, meter, Load.DRAIN_TIMEOUT);
        progress.end();
        ProcessFigures server =
                target.pids().isEmpty() ? new ProcessFigures(-1, -1, -1) : ProcessFigures.ofAll(target.pids());
        return new Result(
                target.name(),
                row.title(),
                nanos,
                latency,
                meter.errors(),
                target.pids().isEmpty() ? -1 : serverCpu,
                clientCpu,
                server.residentBytes(),
                server.peakBytes());
    }

    /// Collects latencies into `sum` for `nanos` or until the load finishes, and returns the elapsed time. Keeps
    /// waiting if no response has arrived yet, because the first responses to thousands of new clients are slow.
    private long collectLatencies(Meter meter, Load load, long nanos, Histogram sum) throws InterruptedException {
        long start = System.nanoTime();
        long elapsed = 0;
        boolean idle = false;
        while (!idle
                && (elapsed < nanos
                        || (hasNoResponses(meter, sum) && elapsed - nanos < Load.DRAIN_TIMEOUT.toNanos()))) {
            TimeUnit.NANOSECONDS.sleep(elapsed < nanos ? Math.min(TICK_NANOS, nanos - elapsed) : TICK_NANOS);
            idle = load.isIdle();
            elapsed = System.nanoTime() - start;
            Histogram interval = meter.takeInterval();
            sum.add(interval);
            progress.tick(interval, meter.errors().size());
        }
        return elapsed;
    }

    private static boolean hasNoResponses(Meter meter, Histogram sum) {
        return sum.getTotalCount() == 0 && meter.errors().isEmpty();
    }

    /// Waits for the load to drain. Missing responses or events count as a server error.
    private static void awaitIdle(Load load, Meter meter, Duration timeout) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        while (!load.isIdle()) {
            if (System.nanoTime() - deadlineNanos > 0) {
                meter.recordError("clients still without a response " + timeout.toSeconds() + " s after the end");
                return;
            }
            TimeUnit.MILLISECONDS.sleep(5);
        }
    }

    private static long cpuNanos(Target target) throws IOException {
        return ProcessFigures.ofAll(target.pids()).cpuNanos();
    }
}
