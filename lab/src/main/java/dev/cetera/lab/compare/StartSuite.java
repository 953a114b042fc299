package dev.cetera.lab.compare;

import dev.cetera.lab.load.ProcessFigures;
import java.io.IOException;
import java.util.List;

/// Measures what clients see after members have started, under a load far below saturation. Stateless.
final class StartSuite {
    /// The time from a healthy cluster to its first measured request.
    static final int SETTLE_MILLIS = 5_000;

    private static final int PUTS_PER_SECOND = 1_000;
    private static final int FIRST_LOAD_MILLIS = 5_000;
    private static final int BEFORE_RESTARTS_MILLIS = 15_000;
    private static final int BEFORE_STOP_MILLIS = 1_000;
    private static final int ONE_RESTART_MILLIS = 20_000;

    /// The time from one member's stop to the next one's.
    private static final int RESTART_MILLIS = 12_000;

    private StartSuite() {}

    static void timeUntilServing(Run run) {
        run.record("time until a new cluster serves, s", run.startSeconds());
    }

    /// Restarts a follower under load. Its peers are etcd, which leaves it most of the machine, as a host of its
    /// own would.
    static void measureOneRestart(Run run) throws IOException, InterruptedException {
        var cluster = run.cluster();
        var member = cluster.membersExcept(cluster.leader()).getFirst();
        try (var load = new GoLoad(cluster);
                var probe = new GoLoad(cluster, List.of(member))) {
            member.terminate();
            member.start(run.program());
            load.run("steady", PUTS_PER_SECOND, run.scaled(BEFORE_RESTARTS_MILLIS));
            load.start("steady", PUTS_PER_SECOND, run.scaled(ONE_RESTART_MILLIS));
            run.idle(BEFORE_STOP_MILLIS);
            member.terminate();
            long startNanos = System.nanoTime();
            member.launch(run.program());
            probe.awaitHealthy();
            run.record("time until healthy, s", (System.nanoTime() - startNanos) / 1e9);
            run.record("p99 of all puts, ms", load.await().p99Millis());
            run.record("its CPU, s", ProcessFigures.ofAll(List.of(member.pid())).cpuNanos() / 1e9);
            // The client uses the peers until it reconnects, so a slow start lowers this share of the work.
            run.record(
                    "puts that it received",
                    member.get("/metrics")
                            .body()
                            .lines()
                            .filter(line -> line.startsWith("grpc_server_started_total{") && line.contains("\"Put\""))
                            .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                            .sum());
        }
    }

    static void measureRestarts(Run run) throws IOException, InterruptedException {
        var members = run.cluster().members();
        try (var load = new GoLoad(run.cluster())) {
            run.idle(SETTLE_MILLIS);
            var first = load.run("steady", PUTS_PER_SECOND, run.scaled(FIRST_LOAD_MILLIS));
            run.record("first 5 s of 1,000 puts a second, p99 in ms", first.p99Millis());
            load.run("steady", PUTS_PER_SECOND, run.scaled(BEFORE_RESTARTS_MILLIS));
            long periodMillis = run.scaled(RESTART_MILLIS);
            load.start("steady", PUTS_PER_SECOND, periodMillis * members.size());
            for (var member : members) {
                long startNanos = System.nanoTime();
                member.terminate();
                member.start(run.program());
                Thread.sleep(Math.max(0, periodMillis - (System.nanoTime() - startNanos) / 1_000_000));
            }
            run.record(
                    "1,000 puts a second while members restart in turn, p99 in ms",
                    load.await().p99Millis());
        }
    }
}
