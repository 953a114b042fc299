package dev.cetera.lab.compare;

import java.io.IOException;

/// Measures puts and gets of 256-byte values, from the first request after a start. Stateless.
final class KeyValueSuite {
    private static final int CLIENTS = 1_000;
    private static final int CONNECTIONS = 100;

    /// The requests in one point of the plot, and in one figure.
    private static final int INTERVAL = 50_000;

    private static final int PUT_INTERVALS = 6;
    private static final int SINGLE_CLIENT_PUTS = 1_000;

    private KeyValueSuite() {}

    static void measure(Run run) throws IOException, InterruptedException {
        try (var load = new GoLoad(run.cluster())) {
            measureFirstRequests(run, load);
            for (int interval = 2; interval < PUT_INTERVALS; interval++) {
                put(run, load, interval);
            }
            var puts = put(run, load, PUT_INTERVALS);
            run.record("puts per second, after 250,000", puts.perSecond());
            run.record("CPU per put, after 250,000, µs", puts.cpuMicrosPerOperation());
            run.record("memory after 300,000 puts, MB", run.residentMegabytes());

            load.run("get", CLIENTS, run.scaled(INTERVAL), 0);
            var gets = load.run("get", CLIENTS, run.scaled(INTERVAL), 0);
            run.record("gets per second, after 50,000", gets.perSecond());
            run.record("CPU per get, after 50,000, µs", gets.cpuMicrosPerOperation());
            run.record(
                    "one client's puts per second",
                    load.run("put", 1, run.scaled(SINGLE_CLIENT_PUTS), 0).perSecond());
        }
    }

    private static void measureFirstRequests(Run run, GoLoad load) throws IOException, InterruptedException {
        StartSuite.timeUntilServing(run);
        run.idle(StartSuite.SETTLE_MILLIS);
        run.record("CPU to start, s", Run.cpuSeconds(run.cluster()));
        run.record("memory when idle, MB", run.residentMegabytes());
        run.record("anonymous memory when idle, MB", run.unreclaimableMegabytes());
        run.record(
                "first request of a kind, most ms above a later one",
                load.run("first").p99Millis());
        load.run("connect", CONNECTIONS);
        var puts = put(run, load, 1);
        run.record("puts 1 to 50,000, per second", puts.perSecond());
        run.record("puts 1 to 50,000, p99 in ms", puts.p99Millis());
    }

    /// Sends the puts of an interval, which is numbered from 1.
    private static GoLoad.Outcome put(Run run, GoLoad load, int interval) throws IOException {
        var puts = load.run("put", CLIENTS, run.scaled(INTERVAL), 0);
        run.plot(interval * run.scaled(INTERVAL), puts.cpuMicrosPerOperation());
        return puts;
    }
}
