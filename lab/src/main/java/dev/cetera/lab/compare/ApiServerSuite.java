package dev.cetera.lab.compare;

import static java.util.Objects.requireNonNull;

import dev.cetera.lab.cluster.ApiServer;
import java.io.IOException;

/// Measures the cost of serving as the store of a real kube-apiserver. Stateless.
final class ApiServerSuite {
    private static final int WRITES = 3_700;
    private static final String VALUE = "x".repeat(2_000);
    private static final int CREATED = 201;

    /// The API server reopens its connections, with backoff, and its watches within this time.
    private static final int RECONNECT_MILLIS = 10_000;

    private ApiServerSuite() {}

    static void measure(Run run) throws IOException, InterruptedException {
        var cluster = run.cluster();
        var member = cluster.member(0);
        try (var api = new ApiServer(
                member.log().resolveSibling(""), requireNonNull(run.cluster().tls()), member.endpoint())) {
            api.awaitReady();
            cluster.eventually("the default namespace exists", () -> create(api) == CREATED);
            double cpuBefore = Run.cpuSeconds(cluster);
            for (long i = 0; i < run.scaled(WRITES); i++) {
                int status = create(api);
                if (status != CREATED) {
                    throw new IOException("kube-apiserver refused a ConfigMap with status " + status);
                }
            }
            run.recordCost("CPU for 3,700 object writes, s", Run.cpuSeconds(cluster) - cpuBefore);
            run.recordCost("memory, MB", run.residentMegabytes());

            member.terminate();
            member.start(run.program());
            cluster.eventually("the API server writes again", () -> create(api) == CREATED);
            run.idle(RECONNECT_MILLIS);
            run.recordCost("CPU to restart, s", Run.cpuSeconds(cluster));
        }
    }

    private static int create(ApiServer api) throws IOException, InterruptedException {
        return api.post(
                "/api/v1/namespaces/default/configmaps",
                "{\"metadata\":{\"generateName\":\"object-\"},\"data\":{\"v\":\"" + VALUE + "\"}}");
    }
}
