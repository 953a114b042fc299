package dev.cetera.lab.compare;

import java.io.IOException;

/// Measures puts and gets of 256-byte values, from the first request after startup to the warm state. Stateless.
final class KeyValueSuite {
    private static final int CLIENTS = 1_000;
    private static final int CONNECTIONS = 100;
    private static final int FIRST_CONNECTIONS = 65;
    private static final int FIRST_PUTS = 50_000;
    private static final int MEASURE_MILLIS = 4_000;

    /// The warm-up time per member; each member compiles the same code on the shared cores.
    private static final int WARM_UP_MILLIS = 15_000;

    private KeyValueSuite() {}

    static void measureCold(Run run) throws IOException, InterruptedException {
        try (var load = new GoLoad(run.cluster())) {
            measureFirstRequests(run, load);
        }
    }

    static void measureColdAndWarm(Run run) throws IOException, InterruptedException {
        try (var load = new GoLoad(run.cluster())) {
            measureFirstRequests(run, load);
            load.run("put", CLIENTS, run.scaled(3 * FIRST_PUTS), 0);
            run.recordCost("memory after 200,000 puts on 100,000 keys, MB", run.residentMegabytes());
            long warmUp = (long) WARM_UP_MILLIS * run.cluster().members().size();
            var puts = measureWarm(run, load, "put", CLIENTS, warmUp);
            run.recordCapacity("warm puts per second", puts.perSecond());
            run.recordCost("CPU per warm put, µs", puts.cpuMicrosPerOperation());
            var gets = measureWarm(run, load, "get", CLIENTS, warmUp / 3);
            run.recordCapacity("warm gets per second", gets.perSecond());
            run.recordCost("CPU per warm get, µs", gets.cpuMicrosPerOperation());
            run.recordCapacity(
                    "one client's puts per second",
                    measureWarm(run, load, "put", 1, warmUp / 5).perSecond());
        }
    }

    private static void measureFirstRequests(Run run, GoLoad load) throws IOException, InterruptedException {
        StartSuite.timeUntilServing(run);
        run.idle(StartSuite.SETTLE_MILLIS);
        run.recordCost("CPU to start, s", Run.cpuSeconds(run.cluster()));
        run.recordCost("memory when idle, MB", run.residentMegabytes());
        run.recordCost("anonymous memory when idle, MB", run.unreclaimableMegabytes());
        run.recordCost(
                "first request of a kind, most ms above a later one",
                load.run("first").p99Millis());
        var connections = load.run("connect", FIRST_CONNECTIONS);
        if (run.cluster().tls() != null) {
            run.recordCost("CPU for the first 65 connections, s", connections.cpuSeconds());
        }
        load.run("connect", CONNECTIONS - FIRST_CONNECTIONS);
        var puts = load.run("put", CLIENTS, run.scaled(FIRST_PUTS), 0);
        run.recordCapacity("first 50,000 puts, per second", puts.perSecond());
        run.recordCost("first 50,000 puts, p99 in ms", puts.p99Millis());
    }

    /// Measures an operation after a warm-up. etcd has no JIT compiler and skips the warm-up.
    private static GoLoad.Outcome measureWarm(Run run, GoLoad load, String operation, int clients, long warmUpMillis)
            throws IOException {
        if (!run.isEtcd()) {
            load.run(operation, clients, 0, run.scaled(warmUpMillis));
        }
        return load.run(operation, clients, 0, run.scaled(MEASURE_MILLIS));
    }
}
