package dev.cetera.lab.compare;

import java.io.IOException;

/// Measures what new members cost, and how they serve clients that connect as soon as they are healthy. Stateless.
final class FirstMinuteSuite {
    private static final int CONNECTIONS = 12;
    private static final int LIGHT_PUTS = 1_500;
    private static final int LIGHT_PUTS_PER_SECOND = 300;
    private static final int IDLE_MILLIS = 15_000;

    private FirstMinuteSuite() {}

    static void measureLightLoad(Run run) throws IOException {
        run.record("CPU until healthy, s", Run.cpuSeconds(run.cluster()));
        StartSuite.timeUntilServing(run);
        putOnNewConnections(run, "first 1,500 puts at 300 a second");
        putOnNewConnections(run, "next 1,500 puts");
    }

    private static void putOnNewConnections(Run run, String name) throws IOException {
        try (var load = new GoLoad(run.cluster())) {
            var puts = load.run("arrive", CONNECTIONS, CONNECTIONS, run.scaled(LIGHT_PUTS), LIGHT_PUTS_PER_SECOND);
            run.record(name + ", per second", puts.perSecond());
            run.record(name + ", p99 in ms", puts.p99Millis());
            run.record(name + ", CPU in s", puts.cpuSeconds());
        }
    }

    static void measureIdle(Run run) throws IOException, InterruptedException {
        run.idle(IDLE_MILLIS);
        run.record("CPU to start and idle for 15 s, s", Run.cpuSeconds(run.cluster()));
        run.record("anonymous memory after 15 idle seconds, MB", run.unreclaimableMegabytes());
    }
}
