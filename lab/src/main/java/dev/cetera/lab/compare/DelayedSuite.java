package dev.cetera.lab.compare;

import java.io.IOException;
import java.util.List;

/// Measures the work that round trips limit: reads, large values, leases, locks and connections. Stateless.
final class DelayedSuite {
    private static final int WARM_UP_MILLIS = 2_000;
    private static final int MILLIS = 2_000;

    /// @param command a command of [GoLoad]
    private record Work(String title, String command, int clients, int valueBytes) {}

    private static final List<Work> KINDS = List.of(
            new Work("one client's gets", "read", 1, 256),
            new Work("100 clients' gets", "read", 100, 256),
            new Work("one client's lease renewals", "renew", 1, 0),
            new Work("locks among 16 clients", "lock", 16, 0),
            new Work("connections", "reconnect", 8, 0),
            new Work("one client's gets of 1 MiB", "read", 1, 1 << 20),
            new Work("one client's puts of 100 KiB", "write", 1, 100 << 10),
            new Work("100 clients' puts of 10 KiB", "write", 100, 10 << 10),
            new Work("32 clients' puts of 1 MiB", "write", 32, 1 << 20));

    private DelayedSuite() {}

    static void measure(Run run) throws IOException, InterruptedException {
        run.idle((long) StartSuite.SETTLE_MILLIS * run.cluster().members().size());
        try (var load = new GoLoad(run.cluster())) {
            load.run("connect", 1);
            for (var work : KINDS) {
                // etcd needs this warm-up too, for its flow control windows to grow.
                load.run(work.command, work.clients, work.valueBytes, run.scaled(WARM_UP_MILLIS));
                run.record(
                        work.title + " per second",
                        load.run(work.command, work.clients, work.valueBytes, run.scaled(MILLIS))
                                .perSecond());
            }
        }
    }
}
