package dev.cetera.lab.compare;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.load.ProcessFigures;
import java.io.IOException;
import java.util.List;

/// Measures the CPU time of a write in those threads of a leader that exist only once. On a host with many cores, the
/// busiest of them limits the rate. A write includes its share of a compaction. Stateless.
final class SerialSuite {
    private static final List<String> SINGLE_THREADS = List.of("apply", "bolt", "member", "raft", "wal", "watch");

    /// One connection uses only one thread of the first pool, and one watch stream that lags one of the second.
    private static final List<String> POOLS = List.of("client", "watch-past");

    private static final int CONNECTIONS = 10;
    private static final int CLIENTS = 1_000;
    private static final int WARM_UP_INTERVALS = 4;
    private static final int INTERVAL_WRITES = 100_000;
    private static final int SINGLE_CLIENT_PUTS = 2_000;

    private SerialSuite() {}

    static void measureSmallStore(Run run) throws IOException {
        var leader = run.cluster().leader();
        try (var load = withObjects(run, leader, 200_000)) {
            measure(run, load, leader, "overwrite", "put");
            measure(run, load, leader, "update", "Kubernetes' write");
            run.record("anonymous memory, MB", run.unreclaimableMegabytes());
            run.record(
                    "one client's put, ms",
                    1000 / load.run("put", 1, run.scaled(SINGLE_CLIENT_PUTS), 0).perSecond());
        }
    }

    static void measureLargeStore(Run run) throws IOException, InterruptedException {
        var member = run.cluster().member(0);
        member.terminate();
        member.start(run.program().withHeap("512m"));
        try (var load = withObjects(run, member, 3_000_000)) {
            measure(run, load, member, "update", "Kubernetes' write");
            run.record("anonymous memory, MB", run.unreclaimableMegabytes());
        }
    }

    private static GoLoad withObjects(Run run, Member leader, int count) throws IOException {
        var load = new GoLoad(run.cluster(), List.of(leader));
        load.run("connect", CONNECTIONS);
        load.run("objects", Math.max(CLIENTS, run.scaled(count)));
        return load;
    }

    private static void measure(Run run, GoLoad load, Member leader, String command, String name) throws IOException {
        for (int i = 0; i < WARM_UP_INTERVALS; i++) {
            load.runAndCompact(command, CLIENTS, run.scaled(INTERVAL_WRITES));
        }
        var before = ProcessFigures.cpuNanosByThread(leader.pid());
        var interval = load.runAndCompact(command, CLIENTS, run.scaled(INTERVAL_WRITES));
        var writes = interval.outcome();
        var after = ProcessFigures.cpuNanosByThread(leader.pid());
        if (!run.cluster().leader().equals(leader)) {
            throw new IOException("the leader has changed during the measurement");
        }
        run.record(name + ", CPU of all members, µs", writes.cpuMicrosPerOperation());
        run.record(name + ", KB to each disk", interval.diskKilobytes());
        if (run.isEtcd()) {
            return; // Go's threads have no fixed tasks
        }
        if (!after.containsKey("apply")) {
            throw new IOException(run.program().name() + " is not Cetera; name etcd by its release, such as etcd-3.7");
        }
        long compilerNanos = after.keySet().stream()
                .filter(thread -> thread.contains(" Compiler"))
                .mapToLong(thread -> after.getOrDefault(thread, 0L) - before.getOrDefault(thread, 0L))
                .sum();
        run.record(name + ", compilers, µs", Math.max(0, compilerNanos) / 1e3 / writes.operations());
        double busiest = 0;
        for (var thread : SINGLE_THREADS) {
            double micros =
                    (after.getOrDefault(thread, 0L) - before.getOrDefault(thread, 0L)) / 1e3 / writes.operations();
            run.record(name + ", thread " + thread + ", µs", micros);
            busiest = Math.max(busiest, micros);
        }
        for (var pool : POOLS) {
            run.record(
                    name + ", threads " + pool + ", µs",
                    (after.getOrDefault(pool, 0L) - before.getOrDefault(pool, 0L)) / 1e3 / writes.operations());
        }
        run.record(name + ", busiest single thread, µs", busiest);
    }
}
