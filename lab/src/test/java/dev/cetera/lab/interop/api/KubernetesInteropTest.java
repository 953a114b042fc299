package dev.cetera.lab.interop.api;

import static dev.cetera.lab.cluster.Cluster.WAIT_TIMEOUT;
import static dev.cetera.rpc.GrpcRequests.putRequest;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.lab.cluster.ApiServer;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A real kube-apiserver on members that have kubeadm's flags and mutual TLS.
@Tag("interop")
class KubernetesInteropTest {
    private static final String CONFIG_MAPS = "/api/v1/namespaces/default/configmaps";
    private static final String STORAGE_PREFIX = "/registry/configmaps/default/";
    private static final int OBJECTS = 20;
    private static final int OBJECT_BYTES = 50_000;

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void listsComeFromTheCacheAndASecondMemberJoinsAsALearner() throws Exception {
        var ca = new TestCa(scope.directory(), "etcd-ca");
        var memberCertificate = ca.sign("member", CertificateSpec.of("member", "IP:127.0.0.1"));
        var tls = new ClusterTls(ca.file(), memberCertificate.certificate(), memberCertificate.key());
        var cluster = scope.closing(Cluster.withTls(
                tls,
                scope.directory(),
                1,
                "--snapshot-count=10000",
                "--feature-gates=InitialCorruptCheck=true",
                "--watch-progress-notify-interval=5s"));
        var cetera = Program.underTest().withEnvironment(Map.of("ETCD_INITIAL_CLUSTER_RELEASE", "3.6"));
        cluster.start(List.of(cetera));
        var first = cluster.member(0);
        var api = scope.closing(new ApiServer(scope.directory(), tls, first.endpoint()));
        api.awaitReady();
        cluster.eventually("the default namespace exists", () -> create(api, "object-0") == 201);
        for (int i = 1; i < OBJECTS; i++) {
            assertThat(create(api, "object-" + i)).isEqualTo(201);
        }

        try (var events = api.watch(
                CONFIG_MAPS
                        + "?watch=1&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan&timeoutSeconds=30")) {
            var initialEvents = events.limit(OBJECTS + 1).toList();
            assertThat(initialEvents.subList(0, OBJECTS)).allMatch(event -> event.startsWith("{\"type\":\"ADDED\""));
            assertThat(initialEvents.getLast()).contains("k8s.io/initial-events-end");
        }

        double sentBefore = sentBytes(first);
        for (int i = 0; i < 10; i++) {
            assertThat(api.get(CONFIG_MAPS)).contains("object-" + (OBJECTS - 1));
        }
        assertThat(sentBytes(first) - sentBefore)
                .as("bytes that ten consistent lists read from the store")
                .isLessThan(OBJECTS * OBJECT_BYTES);

        var second = cluster.addLearner("second", first);
        second.launch(Program.underTest());
        cluster.promote(second, first);
        second.awaitHealthy(WAIT_TIMEOUT);
        assertThat(second.get("/readyz").body()).isEqualTo("ok\n");
        assertThat(cluster.status(second).getVersion()).startsWith("3.6.");
        assertThat(create(api, "after-promotion")).isEqualTo(201);

        // The gRPC client logs a warning for every connection that the API server itself closes while it starts.
        assertThat(api.log().lines())
                .filteredOn(line -> line.matches("[WEF]\\d{4} .*|\\{\"level\":\"(warn|error).*")
                        || line.contains("RequestWatchProgress"))
                .filteredOn(line -> !line.contains("operation was canceled") && !line.contains("context canceled"))
                .filteredOn(line -> !line.contains("use of closed network connection"))
                .filteredOn(line -> !line.contains("Skipping API"))
                .noneMatch(line -> line.matches("(?i).*(etcd|storage|cacher|grpc|RequestWatchProgress).*"));
    }

    @Test
    @Tag("release")
    void apiServerSurvivesARollingRestartOfAMixedCluster() throws Exception {
        var ca = new TestCa(scope.directory(), "etcd-ca");
        var memberCertificate = ca.sign("member", CertificateSpec.of("member", "IP:127.0.0.1"));
        var tls = new ClusterTls(ca.file(), memberCertificate.certificate(), memberCertificate.key());
        var cluster = scope.closing(Cluster.withTls(tls, scope.directory(), 3, "--watch-progress-notify-interval=5s"));
        var cetera = Program.underTest().withFlags("--initial-cluster-release=3.7");
        cluster.start(List.of(Program.etcd("3.7"), cetera, Program.etcd("3.7")));
        var endpoints = cluster.members().stream().map(Member::endpoint).collect(Collectors.joining(","));
        var api = scope.closing(new ApiServer(scope.directory(), tls, endpoints));
        api.awaitReady();
        var createdNames = new ArrayList<String>();
        createNext(cluster, api, createdNames);

        try (var events = api.watch(CONFIG_MAPS + "?watch=1&timeoutSeconds=180")) {
            // The first member comes back as Cetera and later as Go, so each kind is the majority for a while.
            var restartPrograms = List.of(cetera, cetera, Program.etcd("3.7"), Program.etcd("3.7"));
            for (int i = 0; i < restartPrograms.size(); i++) {
                var member = cluster.member(i % 3);
                cluster.moveLeader(member);
                if (i == 1) {
                    member.kill();
                } else {
                    member.terminate();
                }
                createNext(cluster, api, createdNames);
                member.start(restartPrograms.get(i));
                createNext(cluster, api, createdNames);
            }

            assertThat(events.limit(createdNames.size())
                            .map(line -> JsonParser.parseString(line).getAsJsonObject()))
                    .as("the events of one watch")
                    .allMatch(event -> event.get("type").getAsString().equals("ADDED"))
                    .map(event -> name(event.get("object")))
                    .containsExactlyElementsOf(createdNames);
        }
        var items =
                JsonParser.parseString(api.get(CONFIG_MAPS)).getAsJsonObject().getAsJsonArray("items");
        assertThat(items).map(KubernetesInteropTest::name).containsExactlyInAnyOrderElementsOf(createdNames);
        api.awaitReady();
        api.close();
        assertThat(cluster.awaitConvergence().historyHash()).as("HashKV").isPresent();
    }

    /// The property `cetera.objects` sets the number of objects. They have at least 48 MB together.
    @Test
    @Tag("release")
    void apiServerWatchSurvivesAMassDeleteInOneRevision() throws Exception {
        int objectCount = Integer.getInteger("cetera.objects", 2_000);
        var ca = new TestCa(scope.directory(), "etcd-ca");
        var memberCertificate = ca.sign("member", CertificateSpec.of("member", "IP:127.0.0.1"));
        var tls = new ClusterTls(ca.file(), memberCertificate.certificate(), memberCertificate.key());
        var cluster = scope.closing(Cluster.withTls(tls, scope.directory(), 1));
        cluster.start(List.of(Program.asShipped()
                .withEnvironment(Map.of("ETCD_INITIAL_CLUSTER_RELEASE", "3.7", "CETERA_JAVA_OPTS", "-Xmx256m"))));
        var store = cluster.connection(cluster.member(0));
        var api = scope.closing(
                new ApiServer(scope.directory(), tls, cluster.member(0).endpoint()));
        api.awaitReady();
        int objectBytes = Math.max(500, 48_000_000 / objectCount);
        cluster.eventually("the default namespace exists", () -> create(api, objectName(0), objectBytes) == 201);

        // The API server takes minutes to create that many, so copies of the first are written to the store.
        var firstObjectRequest =
                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(STORAGE_PREFIX + objectName(0)));
        var template = store.kv(WAIT_TIMEOUT)
                .range(firstObjectRequest.build())
                .getKvs(0)
                .getValue()
                .toString(ISO_8859_1);
        store.putAll(
                objectCount - 1,
                i -> putRequest(
                        ByteString.copyFromUtf8(STORAGE_PREFIX + objectName(i + 1)),
                        ByteString.copyFrom(template.replace(objectName(0), objectName(i + 1)), ISO_8859_1)));

        // A watch of all objects would be ended for reading too slowly, whatever the store does.
        var lastName = objectName(objectCount - 1);
        try (var lines =
                api.watch(CONFIG_MAPS + "?watch=1&timeoutSeconds=180&fieldSelector=metadata.name%3D" + lastName)) {
            var events = lines.iterator();
            assertThat(events.next()).startsWith("{\"type\":\"ADDED\"");
            var deleteAll = DeleteRangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(STORAGE_PREFIX + "object-"))
                    .setRangeEnd(ByteString.copyFromUtf8(STORAGE_PREFIX + "object."));
            assertThat(store.kv(WAIT_TIMEOUT).deleteRange(deleteAll.build()).getDeleted())
                    .isEqualTo(objectCount);
            assertThat(events.next()).startsWith("{\"type\":\"DELETED\"");
            assertThat(create(api, lastName, 1)).isEqualTo(201);
            assertThat(events.next()).startsWith("{\"type\":\"ADDED\"");
        }
        var cached = JsonParser.parseString(api.get(CONFIG_MAPS + "?resourceVersion=0"));
        assertThat(cached.getAsJsonObject().getAsJsonArray("items"))
                .map(KubernetesInteropTest::name)
                .containsExactly(lastName);
        assertThat(api.log()).doesNotContain("Terminating all watchers", "watch chan error");
    }

    /// Returns a name whose length does not depend on the number.
    private static String objectName(long number) {
        return "object-%08d".formatted(number);
    }

    /// Creates one more object. A request that a leader change interrupts fails, and may still have taken effect.
    private static void createNext(Cluster cluster, ApiServer api, List<String> createdNames) {
        var name = "object-" + createdNames.size();
        cluster.eventually(name + " is created", () -> Set.of(201, 409).contains(create(api, name)));
        createdNames.add(name);
    }

    private static String name(JsonElement object) {
        return object.getAsJsonObject().getAsJsonObject("metadata").get("name").getAsString();
    }

    private static int create(ApiServer api, String name) throws Exception {
        return create(api, name, OBJECT_BYTES);
    }

    private static int create(ApiServer api, String name, int bytes) throws Exception {
        return api.post(
                CONFIG_MAPS,
                "{\"metadata\":{\"name\":\"" + name + "\"},\"data\":{\"v\":\"" + "x".repeat(bytes) + "\"}}");
    }

    private static double sentBytes(Member member) throws Exception {
        var name = "etcd_network_client_grpc_sent_bytes_total ";
        var line = member.get("/metrics")
                .body()
                .lines()
                .filter(candidate -> candidate.startsWith(name))
                .findFirst()
                .orElseThrow();
        return Double.parseDouble(line.substring(name.length()));
    }
}
