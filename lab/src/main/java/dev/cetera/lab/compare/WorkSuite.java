package dev.cetera.lab.compare;

import java.io.IOException;
import java.util.List;

/// Measures kinds of work other than saturating puts and gets: large reads, large values, leases and locks. Stateless.
final class WorkSuite {
    private static final int KEYS = 200_000;
    private static final int WARM_UP_MILLIS = 2_000;
    private static final int REMOTE_MILLIS = 2_000;

    /// Long enough for several lists.
    private static final int LOCAL_MILLIS = 6_000;

    /// @param command a command of [GoLoad]
    private record Work(String title, String command, int clients, int valueBytes) {}

    private static final Work CONNECTIONS = new Work("connections", "reconnect", 8, 0);

    private static final List<Work> LOCAL = List.of(
            new Work("200,000-key lists", "list", 1, 0),
            new Work("lists without values", "list-keys", 1, 0),
            new Work("hashes", "hash", 1, 0),
            CONNECTIONS);

    private static final List<Work> REMOTE = List.of(
            new Work("one client's gets", "read", 1, 256),
            new Work("100 clients' gets", "read", 100, 256),
            new Work("one client's lease renewals", "renew", 1, 0),
            new Work("locks among 16 clients", "lock", 16, 0),
            CONNECTIONS,
            new Work("one client's gets of 1 MiB", "read", 1, 1 << 20),
            new Work("one client's puts of 100 KiB", "write", 1, 100 << 10),
            new Work("100 clients' puts of 10 KiB", "write", 100, 10 << 10),
            new Work("32 clients' puts of 1 MiB", "write", 32, 1 << 20));

    private WorkSuite() {}

    /// Measures the work that CPU time limits.
    static void measureLocal(Run run) throws IOException, InterruptedException {
        measure(run, LOCAL, run.scaled(KEYS), run.scaled(LOCAL_MILLIS));
    }

    /// Measures the work that round trips limit.
    static void measureRemote(Run run) throws IOException, InterruptedException {
        measure(run, REMOTE, 0, run.scaled(REMOTE_MILLIS));
    }

    private static void measure(Run run, List<Work> kinds, long keys, long millis)
            throws IOException, InterruptedException {
        run.idle((long) StartSuite.SETTLE_MILLIS * run.cluster().members().size());
        try (var load = new GoLoad(run.cluster())) {
            load.run("connect", 1);
            // Twice, so that each key has history.
            load.run("fill", keys);
            load.run("fill", keys);

            for (var work : kinds) {
                // etcd needs this warm-up too, for its flow control windows to grow.
                load.run(work.command, work.clients, work.valueBytes, run.scaled(WARM_UP_MILLIS));
                run.record(
                        work.title + " per second",
                        load.run(work.command, work.clients, work.valueBytes, millis)
                                .perSecond());
            }
        }
    }
}
