package dev.cetera.lab.compare;

import java.io.IOException;

/// Measures the load that most clusters have: none, and a rate far below saturation. Stateless.
final class SteadySuite {
    private static final int PUTS_PER_SECOND = 1_000;
    private static final int SETTLE_MILLIS = 10_000;
    private static final int IDLE_MILLIS = 10_000;
    private static final int INTERVAL_MILLIS = 20_000;
    private static final int WARM_UP_INTERVALS = 3;

    private SteadySuite() {}

    static void measure(Run run) throws IOException, InterruptedException {
        run.record("idle after the start, CPU per member, % of a core", idlePercent(run));

        try (var load = new GoLoad(run.cluster())) {
            for (int i = 0; i < WARM_UP_INTERVALS; i++) {
                load.runAndCompact("steady", PUTS_PER_SECOND, run.scaled(INTERVAL_MILLIS));
            }
            var interval = load.runAndCompact("steady", PUTS_PER_SECOND, run.scaled(INTERVAL_MILLIS));
            var puts = interval.outcome();
            run.record("1,000 puts a second, KB to each disk", interval.diskKilobytes());
            run.record("1,000 puts a second, CPU per put, µs", puts.cpuMicrosPerOperation());
            run.record("1,000 puts a second, p99 in ms", puts.p99Millis());
            run.record("idle after that load, CPU per member, % of a core", idlePercent(run));
        }
    }

    private static double idlePercent(Run run) throws IOException, InterruptedException {
        run.idle(SETTLE_MILLIS);
        double cpuBefore = Run.cpuSeconds(run.cluster());
        run.idle(IDLE_MILLIS);
        double cores = (Run.cpuSeconds(run.cluster()) - cpuBefore) * 1e3 / (double) run.scaled(IDLE_MILLIS);
        return 100 * cores / run.cluster().members().size();
    }
}
