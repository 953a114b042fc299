package dev.cetera.lab.compare;

import java.io.IOException;
import java.util.List;

/// Times a member's slow requests, once their code is compiled. Stateless.
final class MaintenanceSuite {
    private static final int VALUE_BYTES = 500;
    private static final int WARM_UP_MILLIS = 8_000;
    private static final int MEASURED_MILLIS = 4_000;
    private static final int LOGIN_CLIENTS = 4;

    private MaintenanceSuite() {}

    static void measure(Run run) throws IOException {
        try (var load = new GoLoad(run.cluster())) {
            load.run("connect", 1);
            load.run("fill", run.scaled(BulkSuite.KEYS), VALUE_BYTES);
            for (var kind : List.of("hash", "snapshot")) {
                time(run, load, kind, 1, kind.equals("hash") ? "HashKV" : "Snapshot stream");
            }
            time(run, load, "login", LOGIN_CLIENTS, "a login of four clients");
        }
    }

    /// A larger scale enlarges the store, but does not prolong the measurement.
    private static void time(Run run, GoLoad load, String kind, int clients, String name) throws IOException {
        load.run(kind, clients, 0, Math.min(WARM_UP_MILLIS, run.scaled(10 * WARM_UP_MILLIS)));
        var outcome = load.run(kind, clients, 0, Math.min(MEASURED_MILLIS, run.scaled(10 * MEASURED_MILLIS)));
        run.record(name + ", ms", 1000 / outcome.perSecond());
        run.record(name + ", CPU in ms", outcome.cpuMicrosPerOperation() / 1000);
    }
}
