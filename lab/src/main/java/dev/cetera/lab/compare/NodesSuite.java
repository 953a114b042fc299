package dev.cetera.lab.compare;

import java.io.IOException;

/// Searches for the largest Kubernetes cluster whose storage traffic is served with a p99 latency under 100 ms. The
/// cluster grows in steps, on one server process. Stateless.
final class NodesSuite {
    private static final int CONNECTIONS = 20;
    private static final int FIRST_NODES = 2_000;
    private static final double GROWTH = 1.3;
    private static final int MAX_STEPS = 14;
    private static final int STEP_MILLIS = 10_000;
    private static final double MAX_P99_MILLIS = 100;

    /// One stall of a shared disk must not end the search.
    private static final int FAILURES_IN_A_ROW = 2;

    private NodesSuite() {}

    static void measure(Run run) throws IOException {
        try (var load = new GoLoad(run.cluster())) {
            load.run("connect", CONNECTIONS);
            long maxNodes = 0;
            int failures = 0;
            for (int step = 0; step < MAX_STEPS && failures < FAILURES_IN_A_ROW; step++) {
                long nodes = run.scaled(Math.round(FIRST_NODES * Math.pow(GROWTH, step)));
                load.run("nodes", nodes);
                double p99Millis;
                try {
                    p99Millis = load.run("kubernetes", run.scaled(STEP_MILLIS)).p99Millis();
                } catch (IOException e) {
                    if (step == 0) {
                        throw e;
                    }
                    break; // an overloaded server refuses requests; go-load has printed the error
                }
                if (p99Millis < MAX_P99_MILLIS) {
                    maxNodes = nodes;
                    failures = 0;
                } else {
                    failures++;
                }
            }
            run.record("nodes with p99 under 100 ms", (double) maxNodes);
        }
    }
}
