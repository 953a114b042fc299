package dev.cetera.lab.kubernetes;

import com.google.gson.JsonParser;
import dev.cetera.lab.cluster.ApiServer;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.testkit.Await;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/// The load: rolling updates of Deployments, Jobs, and ConfigMaps whose acknowledged updates are read back. It also
/// writes the node leases and pod states that kubelets would. The controllers add pods and events.
///
/// Thread-safe. Each task repeats on a thread of the pool.
final class Churn implements AutoCloseable {
    private static final int NODES = 5;
    private static final int DEPLOYMENTS = 10;
    private static final int CONFIG_MAPS = 20;
    private static final String PADDING = "x".repeat(32 << 10);

    private static final String CORE = "/api/v1/namespaces/default/";
    private static final String DEPLOYMENT_PATH = "/apis/apps/v1/namespaces/default/deployments";
    private static final String LEASE_PATH = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
    private static final String POD_SPEC = """
            "terminationGracePeriodSeconds": 0, "containers": [{"name": "main", "image": "none"}]""";

    private interface Task {
        void run(long round) throws IOException, InterruptedException;
    }

    private final Supplier<ApiServer> api;
    private final ScheduledExecutorService pool = Executors.newScheduledThreadPool(5);
    private final Queue<String> violations = new ConcurrentLinkedQueue<>();
    private final AtomicLong writes = new AtomicLong();
    private final AtomicLong failures = new AtomicLong();
    private final AtomicLong startedPods = new AtomicLong();
    private final AtomicLong finishedJobPods = new AtomicLong();

    /// The indexes of the ConfigMaps that were read back and updated since [#awaitProgress] began.
    private final Set<Integer> checkedMaps = ConcurrentHashMap.newKeySet();

    /// The round of each ConfigMap's last acknowledged update. Confined to that task.
    private final long[] acknowledged = new long[CONFIG_MAPS];

    Churn(Supplier<ApiServer> api) {
        this.api = api;
    }

    void start() {
        for (int i = 0; i < NODES; i++) {
            create("/api/v1/nodes", """
                    {"metadata": {"name": "node-%d"}, "status": {"capacity": {"cpu": "8", "memory": "8Gi", "pods": "110"},
                     "conditions": [{"type": "Ready", "status": "True"}]}}""".formatted(i));
            create(LEASE_PATH, "{\"metadata\": {\"name\": \"node-%d\"}, %s}".formatted(i, leaseSpec()));
        }
        for (int i = 0; i < DEPLOYMENTS; i++) {
            create(DEPLOYMENT_PATH, """
                    {"metadata": {"name": "app-%d"}, "spec": {"replicas": 3, "selector": {"matchLabels": {"app": "%d"}},
                     "template": {"metadata": {"labels": {"app": "%d"}}, "spec": {%s}}}}""".formatted(i, i, i, POD_SPEC));
        }
        for (int i = 0; i < CONFIG_MAPS; i++) {
            create(
                    CORE + "configmaps",
                    "{\"metadata\": {\"name\": \"map-%d\"}, \"data\": {\"round\": \"0\"}}".formatted(i));
        }
        repeat(Duration.ofSeconds(1), this::renewNodeLease);
        repeat(Duration.ofSeconds(1), _ -> runScheduledPods());
        repeat(Duration.ofSeconds(10), this::updateDeployment);
        repeat(Duration.ofSeconds(5), this::createJob);
        repeat(Duration.ofMillis(200), this::updateConfigMap);
    }

    private void create(String path, String json) {
        Await.await("creation in " + path, Cluster.WAIT_TIMEOUT, () -> {
            int status = api.get().post(path, json);
            return status == HttpURLConnection.HTTP_CREATED || status == HttpURLConnection.HTTP_CONFLICT;
        });
    }

    private void repeat(Duration pause, Task task) {
        var round = new AtomicLong();
        var _ = pool.scheduleWithFixedDelay(
                () -> run(task, round.incrementAndGet()), 0, pause.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void run(Task task, long round) {
        try {
            task.run(round);
        } catch (IOException e) {
            failures.incrementAndGet();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            violations.add("unexpected response of the API server: " + e);
        }
    }

    private void write(String method, String path, String json) throws IOException, InterruptedException {
        int status = api.get().send(method, path, json);
        if (status >= HttpURLConnection.HTTP_MULT_CHOICE) {
            throw new IOException(method + " " + path + ": " + status);
        }
        writes.incrementAndGet();
    }

    private void renewNodeLease(long round) throws IOException, InterruptedException {
        write("PATCH", LEASE_PATH + "/node-" + round % NODES, "{" + leaseSpec() + "}");
    }

    private static String leaseSpec() {
        var now = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString().replace("Z", ".000000Z");
        return "\"spec\": {\"renewTime\": \"%s\"}".formatted(now);
    }

    private void runScheduledPods() throws IOException, InterruptedException {
        var pods =
                JsonParser.parseString(api.get().get(CORE + "pods?fieldSelector=status.phase=Pending,spec.nodeName!="));
        for (var pod : Tools.field(pods, "items").getAsJsonArray()) {
            var name = Tools.field(pod, "metadata.name").getAsString();
            var path = CORE + "pods/" + name + "/status";
            if (name.startsWith("job-")) {
                write("PATCH", path, "{\"status\": {\"phase\": \"Succeeded\"}}");
                finishedJobPods.incrementAndGet();
            } else {
                write("PATCH", path, """
                        {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}""");
                startedPods.incrementAndGet();
            }
        }
    }

    private void updateDeployment(long round) throws IOException, InterruptedException {
        write("PATCH", DEPLOYMENT_PATH + "/app-" + round % DEPLOYMENTS, """
                {"spec": {"template": {"metadata": {"annotations": {"round": "%d"}}}}}""".formatted(round));
    }

    private void createJob(long round) throws IOException, InterruptedException {
        write("POST", "/apis/batch/v1/namespaces/default/jobs", """
                {"metadata": {"name": "job-%d"},
                 "spec": {"ttlSecondsAfterFinished": 30, "template": {"spec": {"restartPolicy": "Never", %s}}}}""".formatted(round, POD_SPEC));
    }

    /// The resource version keeps an update that timed out from overwriting a later one.
    private void updateConfigMap(long round) throws IOException, InterruptedException {
        int index = (int) (round % CONFIG_MAPS);
        var path = CORE + "configmaps/map-" + index;
        var stored = JsonParser.parseString(api.get().get(path));
        if (stored.getAsJsonObject().has("code")
                && Tools.field(stored, "code").getAsInt() == HttpURLConnection.HTTP_NOT_FOUND) {
            violations.add(path + " is lost");
        } else if (Tools.field(stored, "data.round").getAsLong() < acknowledged[index]) {
            violations.add(path + " has lost the update of round " + acknowledged[index]);
        }
        write("PUT", path, """
                {"metadata": {"name": "map-%d", "resourceVersion": %s}, "data": {"round": "%d", "padding": "%s"}}""".formatted(index, Tools.field(stored, "metadata.resourceVersion"), round, PADDING));
        acknowledged[index] = round;
        checkedMaps.add(index);
    }

    /// Waits until more pods of Deployments and of Jobs have been created and scheduled, which needs working watches,
    /// and until every ConfigMap has been checked.
    void awaitProgress() {
        long started = startedPods.get();
        long finished = finishedJobPods.get();
        checkedMaps.clear();
        Await.await("all ConfigMaps are checked", Duration.ofMinutes(2), () -> checkedMaps.size() == CONFIG_MAPS);
        Await.await(
                "new pods are scheduled",
                Duration.ofMinutes(2),
                () -> startedPods.get() > started && finishedJobPods.get() > finished);
    }

    List<String> violations() {
        return violations.stream().distinct().toList();
    }

    String summary() {
        return (startedPods.get() + finishedJobPods.get()) + " pods, " + writes + " writes, " + failures
                + " failed requests";
    }

    @Override
    public void close() {
        pool.close();
    }
}
