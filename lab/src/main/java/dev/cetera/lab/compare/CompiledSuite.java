package dev.cetera.lab.compare;

import java.io.IOException;
import java.util.List;

/// Measures the steady state, in which the compilers take under 2% of the members' CPU time. Each interval of
/// saturating puts includes a compaction. Stateless.
final class CompiledSuite {
    private static final double STEADY_SHARE = 0.02;
    private static final int CLIENTS = 1_000;
    private static final int CONNECTIONS = 100;
    private static final int MAX_INTERVALS = 100;

    // Each member must get over 32,768 requests in an interval. In a shorter one, C2 may be idle only because no method
    // has reached its threshold.
    private static final int INTERVAL = 100_000;
    private static final int SINGLE_CLIENT_INTERVAL = 35_000;

    private static final int LIGHT_PUTS_PER_SECOND = 100;
    private static final int LIGHT_INTERVAL_MINUTES = 6;
    private static final int LIGHT_INTERVALS = 5;

    /// @param diskKilobytes for each write; NaN if the interval has no compaction
    private record Interval(GoLoad.Outcome outcome, double compilerShare, double diskKilobytes) {}

    private CompiledSuite() {}

    static void measure(Run run) throws IOException {
        try (var load = new GoLoad(run.cluster())) {
            load.run("connect", CONNECTIONS);
            measure(run, load, "1,000 clients' puts", "put", CLIENTS, INTERVAL);
            run.record("anonymous memory after them, MB", run.unreclaimableMegabytes());
            measure(run, load, "1,000 clients' gets", "get", CLIENTS, INTERVAL);
        }
        try (var load = new GoLoad(run.cluster(), List.of(run.cluster().leader()))) {
            load.run("connect", 1);
            measure(run, load, "one client's puts", "put", 1, SINGLE_CLIENT_INTERVAL);
        }
    }

    /// Records the first interval of the steady state that follows another interval. etcd gets as many as the
    /// preceding run needed. A trial at a smaller scale stops early.
    private static void measure(Run run, GoLoad load, String name, String command, int clients, int requests)
            throws IOException {
        var warmUps = run.results().warmUpIntervals();
        int minWarmUps = run.isEtcd() ? warmUps.getOrDefault(name, 1) : 1;
        for (int before = 0; before < MAX_INTERVALS; before++) {
            var interval = interval(run, load, command, clients, run.scaled(requests), 0);
            if (before >= minWarmUps && (interval.compilerShare < STEADY_SHARE || run.scale() < 1)) {
                warmUps.put(name, before);
                run.record(name + ", requests before", (double) (before * run.scaled(requests)));
                run.record(name + ", per second", interval.outcome.perSecond());
                run.record(name + ", CPU of each in µs", interval.outcome.cpuMicrosPerOperation());
                if (!Double.isNaN(interval.diskKilobytes)) {
                    run.record(name + ", KB to each disk", interval.diskKilobytes);
                }
                return;
            }
        }
        throw new IOException("the compilers are still busy after " + MAX_INTERVALS + " intervals of " + name);
    }

    static void measureLightLoad(Run run) throws IOException {
        try (var load = new GoLoad(run.cluster())) {
            for (int i = 1; i <= LIGHT_INTERVALS; i++) {
                var interval = interval(
                        run, load, "steady", LIGHT_PUTS_PER_SECOND, run.scaled(LIGHT_INTERVAL_MINUTES * 60_000L));
                var name = "until minute " + i * LIGHT_INTERVAL_MINUTES;
                run.record(name + ", CPU per put in µs", interval.outcome.cpuMicrosPerOperation());
                if (!run.isEtcd()) {
                    run.record(name + ", compilers in %", 100 * interval.compilerShare);
                }
            }
        }
    }

    private static Interval interval(Run run, GoLoad load, String command, long... arguments) throws IOException {
        double before = run.compilerSeconds();
        var result = command.equals("put")
                ? load.runAndCompact(command, arguments)
                : new GoLoad.CompactedWrites(load.run(command, arguments), Double.NaN);
        var outcome = result.outcome();
        double seconds = run.compilerSeconds() - before;
        // The sum falls when an idle compiler thread exits. Such an interval proves nothing.
        return new Interval(
                outcome, seconds < 0 ? 1 : seconds / Math.max(outcome.cpuSeconds(), 0.01), result.diskKilobytes());
    }
}
