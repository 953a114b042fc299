package dev.cetera.lab.compare;

import static java.util.Objects.requireNonNull;

import dev.cetera.lab.cluster.ApiServer;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/// Measures the cost of serving as the store of a real kube-apiserver, for ten minutes at a fixed rate. Stateless.
final class ApiServerSuite {
    private static final String PATH = "/api/v1/namespaces/default/configmaps";
    private static final int REQUESTS_PER_SECOND = 30;
    private static final int REQUESTS_PER_OBJECT = 5;
    private static final int INTERVAL_SECONDS = 30;
    private static final int INTERVALS_PER_HALF = 10;
    private static final String VALUE = "x".repeat(2_000);

    /// The API server reopens its connections, with backoff, and its watches within this time.
    private static final int RECONNECT_MILLIS = 10_000;

    private ApiServerSuite() {}

    static void measure(Run run) throws IOException, InterruptedException {
        var cluster = run.cluster();
        var member = cluster.member(0);
        try (var api =
                new ApiServer(member.log().resolveSibling(""), requireNonNull(cluster.tls()), member.endpoint())) {
            api.awaitReady();
            cluster.eventually("the default namespace exists", () -> isSuccess(api.post(PATH, configMap("probe", 0))));
            run.record("CPU until the API server is ready, s", Run.cpuSeconds(cluster));
            run.record("CPU in the first five minutes, s", measureHalf(run, api, 0));
            run.record("CPU in the second five minutes, s", measureHalf(run, api, INTERVALS_PER_HALF));
            run.record("memory, MB", run.residentMegabytes());

            member.terminate();
            member.start(run.program());
            cluster.eventually(
                    "the API server writes again",
                    () -> isSuccess(api.send("PUT", PATH + "/probe", configMap("probe", 1))));
            run.idle(RECONNECT_MILLIS);
            run.record("CPU to restart, s", Run.cpuSeconds(cluster));
        }
    }

    /// Returns the member's CPU time in seconds.
    private static double measureHalf(Run run, ApiServer api, int firstInterval)
            throws IOException, InterruptedException {
        long requests = run.scaled((long) INTERVAL_SECONDS * REQUESTS_PER_SECOND);
        long dueNanos = System.nanoTime();
        double total = 0;
        for (int interval = firstInterval; interval < firstInterval + INTERVALS_PER_HALF; interval++) {
            double cpuBefore = Run.cpuSeconds(run.cluster());
            for (long i = 0; i < requests; i++) {
                int status = send(api, interval * requests + i);
                if (!isSuccess(status)) {
                    throw new IOException("kube-apiserver responded with status " + status);
                }
                dueNanos += TimeUnit.SECONDS.toNanos(1) / REQUESTS_PER_SECOND;
                TimeUnit.NANOSECONDS.sleep(dueNanos - System.nanoTime());
            }
            double cpu = Run.cpuSeconds(run.cluster()) - cpuBefore;
            run.plot((interval + 1) * requests, cpu * 1e6 / (double) requests);
            total += cpu;
        }
        return total;
    }

    /// Each object is created, replaced, read and replaced. A deletion or one page of a list follows in turn.
    private static int send(ApiServer api, long request) throws IOException, InterruptedException {
        long object = request / REQUESTS_PER_OBJECT;
        var name = "object-" + object;
        var path = PATH + "/" + name;
        return switch ((int) (request % REQUESTS_PER_OBJECT)) {
            case 0 -> api.post(PATH, configMap(name, request));
            case 1, 3 -> api.send("PUT", path, configMap(name, request));
            case 2 -> api.send("GET", path, "");
            default -> object % 2 == 0 ? api.delete(path) : api.send("GET", PATH + "?limit=10", "");
        };
    }

    private static String configMap(String name, long version) {
        return "{\"metadata\":{\"name\":\"" + name + "\"},\"data\":{\"v\":\"" + VALUE + version + "\"}}";
    }

    private static boolean isSuccess(int status) {
        return status / 100 == 2;
    }
}
