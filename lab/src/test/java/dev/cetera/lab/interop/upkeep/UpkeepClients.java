package dev.cetera.lab.interop.upkeep;

import static dev.cetera.lab.cluster.Cluster.WAIT_TIMEOUT;
import static dev.cetera.lab.interop.upkeep.UpkeepCluster.PASSWORD;
import static dev.cetera.lab.interop.upkeep.UpkeepCluster.USER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.KeyRange;
import dev.cetera.client.WatchOption;
import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.Session;
import dev.cetera.lab.cluster.Processes;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.backup.BackupProcess;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;

/// The programs that use a cluster for months: the Java client directly and through the gRPC proxy, `ceteractl watch`,
/// the backup recorder and the Go client. None is ever restarted. The proxy and `watch` have one endpoint, so no other
/// member can hide a refusal. Confined to the test's thread.
final class UpkeepClients {
    /// The base names of their certificates.
    static final List<String> IDENTITIES = List.of("java", "proxy", "proxied", "watch", "recorder", "go");

    private static final List<String> PREFIXES = List.of("busy/", "quiet/");

    private final TestScope scope;
    private final UpkeepCluster cluster;
    private final Processes processes;
    private final UpkeepCluster.Address proxyAddress;
    private final Map<String, Client> javaClients = new LinkedHashMap<>();
    private final Map<String, Mutex.Held> locks = new LinkedHashMap<>();

    /// The keys of the events that each watcher has received, among other lines.
    private final Map<String, Callable<List<String>>> watchers = new LinkedHashMap<>();

    private final List<String> writtenKeys = new ArrayList<>();
    private final Process goClient;
    private final BackupProcess recorder;

    /// Starts all programs.
    ///
    /// @param goCaFile has the present and the future CA, because the Go client reads it only once
    UpkeepClients(TestScope scope, UpkeepCluster cluster, Path goCaFile) throws IOException {
        this.scope = scope;
        this.cluster = cluster;
        processes = scope.closing(new Processes(scope.directory()));
        proxyAddress = cluster.newAddress();
        startProxy();
        var ceteractl = new Program(
                "ceteractl",
                List.of(Program.repository().resolve("bin/ceteractl").toString()),
                Program.underTest().environment());
        var login = "--user=" + USER + ":" + PASSWORD;
        for (var prefix : PREFIXES) {
            var watch = ceteractl.withFlags("watch", "--prefix", prefix, "--rev=1", login, "--dial-timeout=60s");
            startWatcher(
                    "watch-" + prefix.replace("/", ""),
                    watch.withFlags(clientFlags("watch", List.of(cluster.endpoint("m2")))));
        }
        var backup = ceteractl
                .withFlags("backup", "run", "--to=backups", login)
                .withFlags(clientFlags("recorder", cluster.endpoints()));
        recorder = scope.closing(new BackupProcess(scope.directory(), new ProcessBuilder(backup.command())));
        goClient = startWatcher(
                "go",
                Program.named(ReferencePrograms.path("go-upkeep", "go-upkeep").toString())
                        .withFlags(
                                goCaFile.toString(),
                                cluster.certificate("go").toString(),
                                cluster.key("go").toString(),
                                USER,
                                PASSWORD)
                        .withFlags(cluster.endpoints().toArray(String[]::new)));
        startJavaClient("java", cluster.endpoints());
        startJavaClient("proxied", List.of(proxyUrl()));
        Await.await(
                "the Go client starts",
                WAIT_TIMEOUT,
                () -> Files.readString(output("go")).contains("started"));
    }

    String proxyUrl() {
        return proxyAddress.url();
    }

    private String[] clientFlags(String identity, List<String> endpoints) {
        return new String[] {
            "--endpoints=" + String.join(",", endpoints),
            "--cacert=" + cluster.caFile(),
            "--cert=" + cluster.certificate(identity),
            "--key=" + cluster.key(identity)
        };
    }

    private void startProxy() throws IOException {
        processes.start(
                "proxy",
                Program.underTest()
                        .withFlags("grpc-proxy", "start", "--listen-addr=127.0.0.1:" + proxyAddress.listenPort())
                        .withFlags(clientFlags("proxy", List.of(cluster.endpoint("m3"))))
                        .withFlags(
                                "--data-dir=" + scope.directory().resolve("proxy"),
                                "--cert-file=" + cluster.certificate("proxy-server"),
                                "--key-file=" + cluster.key("proxy-server"),
                                "--trusted-ca-file=" + cluster.caFile(),
                                "--client-crl-file=" + scope.directory().resolve("revoked.pem")));
    }

    private Process startWatcher(String name, Program program) throws IOException {
        watchers.put(name, () -> Files.readAllLines(output(name)));
        return processes.start(name, program, Redirect.to(output(name).toFile()));
    }

    private Path output(String name) {
        return scope.directory().resolve(name + ".out");
    }

    private void startJavaClient(String name, List<String> endpoints) {
        var client = scope.closing(cluster.connect(name, endpoints));
        javaClients.put(name, client);
        locks.put(name, new Mutex(Session.open(client), "lock/" + name).lock());
        var keys = new CopyOnWriteArrayList<String>();
        watchers.put(name, () -> List.copyOf(keys));
        for (var prefix : PREFIXES) {
            var batches = client.watch().open(KeyRange.prefix(prefix), WatchOption.DEFAULTS);
            Thread.startVirtualThread(() -> batches.forEachRemaining(batch ->
                    batch.events().forEach(event -> keys.add(event.key().string()))));
        }
    }

    /// Has each client write a key, and checks that all of them still watch, hold their locks and record.
    ///
    /// @param prefix `busy/` or `quiet/`
    void assertAllGoOn(String prefix, String step) throws IOException {
        var stepPrefix = prefix + writtenKeys.size() + " " + step + ": ";
        javaClients.forEach((name, client) -> {
            Await.await(
                    stepPrefix + name + " writes",
                    WAIT_TIMEOUT,
                    () -> client.kv().put(stepPrefix + name, "value").header().revision() > 0);
            writtenKeys.add(stepPrefix + name);
        });
        goClient.outputWriter().write(stepPrefix + "go\n");
        goClient.outputWriter().flush();
        writtenKeys.add(stepPrefix + "go");

        watchers.forEach((name, events) -> {
            var expected = writtenKeys.stream()
                    .filter(key -> !name.startsWith("watch-") || key.startsWith(name.replace("watch-", "")))
                    .toList();
            Await.await(
                    stepPrefix + name + " has every event",
                    WAIT_TIMEOUT,
                    () -> events.call().containsAll(expected));
        });
        try (var admin = cluster.connect("admin", cluster.endpoints())) {
            var held = admin.kv().get(KeyRange.prefix("lock/"));
            assertThat(held.count()).as(stepPrefix + "locks").isEqualTo(3);
            recorder.awaitRestorable(1, held.header().revision());
        }
        locks.forEach((name, lock) ->
                assertThat(lock.isAlive()).as(stepPrefix + "lock of " + name).isTrue());
        processes
                .byName()
                .forEach((name, process) -> assertThat(process.isAlive())
                        .as(stepPrefix + name + " runs")
                        .isTrue());
    }
}
