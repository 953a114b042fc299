package dev.cetera.lab.interop.packaging;

import static dev.cetera.testkit.Await.await;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import dev.cetera.client.Client;
import dev.cetera.client.EtcdException;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Value;
import dev.cetera.lab.cluster.AgeKeyFile;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Minio;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.interop.LastRelease;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Installs, scales, repairs and restores releases with Helm alone, under Kubernetes' own controllers. The pods are
/// real processes of a [Kubelet].
@Tag("interop")
@Tag("release")
class ChartOperationsInteropTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final String WAIT_FLAGS = " --wait --timeout=" + TIMEOUT.toSeconds() + "s";
    private static final Pattern LOGGED_COMMIT = Pattern.compile("(?i)git[ -]sha\\W+([\\w -]+)");
    /// What the last release logs as its commit, if built outside or inside a Git checkout.
    private static final List<String> LAST_COMMIT = List.of("Not provided", LastRelease.COMMIT);
    /// A resource of cert-manager, without a schema.
    private static final String CRD_TEMPLATE = """
            {"metadata": {"name": "PLURAL.cert-manager.io"},
             "spec": {"group": "cert-manager.io", "scope": "Namespaced", "names": {"plural": "PLURAL", "kind": "KIND"},
               "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema":
                 {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}]}}""";

    @RegisterExtension
    static final TestScope SCOPE = new TestScope();

    private static ControlPlane controlPlane;
    private static Kubelet kubelet;
    private static Path lastChart;

    /// The name of the release, of its namespace and of its StatefulSet.
    private String release = "";

    private String scheme = "http";
    private String credentials = "";

    @BeforeAll
    static void startKubernetes() throws Exception {
        controlPlane = new ControlPlane(SCOPE);
        kubelet = SCOPE.closing(new Kubelet(controlPlane, SCOPE.directory()));
        var last = LastRelease.build(SCOPE.directory());
        kubelet.provideImage(LastRelease.VERSION, last.member());
        controlPlane
                .helm(List.of(
                        "package",
                        last.chart().toString(),
                        "--version=" + LastRelease.VERSION,
                        "--app-version=" + LastRelease.VERSION,
                        "--destination=" + SCOPE.directory()))
                .result();
        lastChart = SCOPE.directory().resolve("cetera-" + LastRelease.VERSION + ".tgz");
    }

    @AfterEach
    void uninstall() throws Exception {
        helm("uninstall RELEASE --ignore-not-found").result();
        await(
                "the end of the members",
                TIMEOUT,
                () -> names("pods").stream().noneMatch(pod -> pod.matches(release + "-\\d")));
    }

    @Test
    void openClusterOfTheLastReleaseUpgradesScalesAndHeals() throws Exception {
        createNamespace("cetera-a");
        // Later upgrades reuse the values of this chart, which lack several keys.
        var firstChart = SCOPE.directory().resolve("first.tgz");
        try (var in = requireNonNull(getClass().getResourceAsStream("chart-6b7a59f8.tgz"))) {
            Files.copy(in, firstChart);
        }
        helm("install RELEASE " + firstChart + " --set=image.tag=" + LastRelease.VERSION + WAIT_FLAGS)
                .result();
        helm("upgrade RELEASE " + lastChart + " --reuse-values --set=allowOpenAccess=true,image.tag=" + WAIT_FLAGS)
                .result();
        ctl("put key value");
        ctl("user add root:secret");
        ctl("auth enable");
        credentials = " --user=root:secret";
        createSecret("root", Map.of("password", "secret"));
        var ids = memberIds(3);
        assertThat(runningCommits()).isSubsetOf(LAST_COMMIT);

        var upgrade = "upgrade RELEASE CHART --reuse-values" + WAIT_FLAGS + " --set=";
        assertThat(helmError(upgrade + "auth.rootSecretName=root,allowOpenAccess=false"))
                .contains("--reuse-values --set allowOpenAccess=true");
        kubelet.resetRecords();
        kubelet.useOptionsOf(Program.asShipped());
        runUnderWrites(upgrade + "auth.rootSecretName=root");
        kubelet.useOptionsOf(Program.underTest());
        assertThat(runningCommits()).doesNotContainAnyElementsOf(LAST_COMMIT);
        assertThat(kubelet.starts()).containsExactly(pod(2), pod(1), pod(0));
        assertThat(kubelet.minReady()).isEqualTo(2);
        assertThat(memberIds(3)).isEqualTo(ids);

        kubelet.resetRecords();
        helm(upgrade + "replicaCount=5").result();
        assertThat(memberIds(5)).containsAll(ids);
        helm(upgrade + "replicaCount=3").result();
        assertThat(memberIds(3)).isEqualTo(ids);
        assertThat(names("persistentvolumeclaims")).containsExactly(pvcName(0), pvcName(1), pvcName(2));
        assertThat(kubelet.starts()).doesNotContain(pod(0), pod(1), pod(2));
        assertThat(kubelet.minReady()).isEqualTo(3);

        // The first pod is the one that could bootstrap a cluster, and the one that a rolling update does not wait for.
        kubelet.block(pod(0));
        loseVolume(0);
        var restart = "upgrade RELEASE CHART --reuse-values --dry-run=server --set=podAnnotations.a=b";
        var error = helmError(restart);
        assertThat(error).contains(pod(0) + " is not ready");
        var confirmation = Pattern.compile("confirmRestart=revision-\\d+").matcher(error);
        assertThat(confirmation.find()).as(error).isTrue();
        helm(restart + "," + confirmation.group()).result();
        kubelet.unblock(pod(0));
        awaitReady(0);
        assertThat(memberIds(3)).doesNotContain(ids.getFirst()).containsAll(ids.subList(1, 3));
        assertThat(ctl("get key --consistency=s")).isEqualTo("key\nvalue");
    }

    @Test
    void forceConflictsCompletesAScaleDownAfterKubectlScale() throws Exception {
        createNamespace("cetera-s");
        helm("install RELEASE CHART --set=replicaCount=2,allowOpenAccess=true" + WAIT_FLAGS)
                .result();
        var scale = "/apis/apps/v1/namespaces/" + release + "/statefulsets/" + release + "/scale?fieldManager=kubectl";
        for (int replicas : List.of(3, 2)) {
            assertThat(controlPlane.send("PATCH", scale, "{\"spec\": {\"replicas\": " + replicas + "}}"))
                    .isPresent();
        }

        var scaleDown = "upgrade RELEASE CHART --reuse-values --set=replicaCount=1" + WAIT_FLAGS;
        assertThat(helmError(scaleDown)).contains("conflict", ".spec.replicas");
        helm(scaleDown + " --force-conflicts").result();

        assertThat(memberIds(1)).hasSize(1);
        await("the end of the second pod", TIMEOUT, () -> !names("pods").contains(pod(1)));
    }

    /// Runs a rolling update while a client writes. Checks that writes succeed after each pod's start, and that every
    /// acknowledged key is stored.
    private void runUnderWrites(String helmLine) throws Exception {
        var endpoints = IntStream.range(0, 3).mapToObj(ordinal -> kubelet.clientUrl(pod(ordinal)));
        try (var client = Client.builder()
                .endpoints(endpoints.toArray(String[]::new))
                .login("root", "secret")
                .connect()) {
            var job = helm(helmLine);
            var acknowledged = new ArrayList<Key>();
            var servedAfterStarts = new HashSet<Integer>();
            for (int i = 0; job.isAlive(); i++) {
                var key = Key.of("written/" + i);
                int starts = kubelet.starts().size();
                try {
                    client.kv().within(Duration.ofSeconds(5)).put(key, Value.of("x"));
                    acknowledged.add(key);
                    servedAfterStarts.add(starts);
                } catch (EtcdException _) {
                    // A put that is in flight when its member stops has an unknown outcome.
                }
                Thread.sleep(Duration.ofMillis(50));
            }
            job.result();
            assertThat(servedAfterStarts).contains(1, 2, 3);
            assertThat(client.kv().get(KeyRange.prefix("written/")).kvs())
                    .extracting(KeyValue::key)
                    .containsAll(acknowledged);
        }
    }

    @Test
    void clusterOfTheLastReleaseWithTlsAndARecorderUpgradesWithItsValues() throws Exception {
        createNamespace("cetera-d");
        createClusterCa();
        var store = startStore();
        var backup = Minio.BUCKET + "/upgraded";
        helm("install RELEASE " + lastChart + WAIT_FLAGS
                        + " --set=tls.clusterCa.secretName=ca,s3.secretName=s3,backup.to=" + backup)
                .result();
        ctl("put key old");
        awaitRecorded(store, backup, 2);
        var ids = memberIds(3);
        assertThat(runningCommits()).isSubsetOf(LAST_COMMIT);

        kubelet.resetRecords();
        helm("upgrade RELEASE CHART --reuse-values" + WAIT_FLAGS).result();

        assertThat(runningCommits()).doesNotContainAnyElementsOf(LAST_COMMIT);
        assertThat(kubelet.starts()).containsSubsequence(pod(2), pod(1), pod(0)).hasSize(4);
        assertThat(kubelet.minReady()).isEqualTo(2);
        assertThat(memberIds(3)).isEqualTo(ids);
        assertThat(ctl("put key new --prev-kv")).isEqualTo("OK\nkey\nold");
        awaitRecorded(store, backup, 3);
    }

    @Test
    void helmReleaseWithClusterCaIsBackedUpRecoversAndScalesDown() throws Exception {
        createNamespace("cetera-c");
        createClusterCa();
        var store = startStore();
        var backup = Minio.BUCKET + "/cluster-ca";
        var install = "install RELEASE CHART" + WAIT_FLAGS
                + " --set=tls.clusterCa.secretName=ca,replicaCount=2,s3.secretName=s3,backup.to=" + backup;
        assertThat(helmError(install + ",tls.peer.secretName=peer")).contains("must keep their defaults");

        helm(install).result();
        ctl("put key recorded");
        awaitRecorded(store, backup, 2);

        loseVolume(1);
        credentials = "";
        ctl("cluster recover --data-dir=/var/lib/etcd/data --bump-revision=1000 --mark-compacted --yes");
        awaitReady(1);
        awaitReady(0);
        assertThat(ctl("get key")).isEqualTo("key\nrecorded");
        memberIds(2);

        helm("upgrade RELEASE CHART --reuse-values --set=replicaCount=1" + WAIT_FLAGS)
                .result();
        memberIds(1);
    }

    /// Creates the secret `ca`, and makes [#ctl] use a certificate of it.
    private void createClusterCa() throws Exception {
        var file = SCOPE.directory().resolve(release + ".pem");
        var client = SCOPE.directory().resolve(release + "-client");
        Ceteractl.OFFLINE.runOk("ca init " + file);
        Ceteractl.OFFLINE.runOk("ca issue " + file + " alice --output-dir=" + client);
        createSecret("ca", Map.of("cluster.pem", Files.readString(file)));
        scheme = "https";
        credentials = " --cacert=DIR/ca.crt --cert=DIR/alice.crt --key=DIR/alice.key".replace("DIR", client.toString());
    }

    /// Starts an object store, and creates the secret `s3` for it.
    private Minio startStore() throws Exception {
        var directory = Files.createDirectory(SCOPE.directory().resolve(release + "-store"));
        var store = SCOPE.closing(new Minio(directory)).start();
        createSecret("s3", store.environment());
        return store;
    }

    private void awaitRecorded(Minio store, String backup, long revision) {
        var listCommand = new ArrayList<>(List.of("env"));
        store.environment().forEach((name, value) -> listCommand.add(name + "=" + value));
        listCommand.addAll(List.of("ceteractl", "backup", "list", "--from=" + backup, "--write-out=json"));
        await("revision " + revision + " in the backup", TIMEOUT, () -> {
            var list = kubelet.exec(pod(0), listCommand);
            return list.exitCode() == 0 && lastRevision(list.result()) >= revision;
        });
    }

    @Test
    void helmReleaseWithCertManagerIsBackedUpAndRestored() throws Exception {
        createNamespace("cetera-b");
        var store = startStore();
        var key = AgeKeyFile.create(SCOPE.directory().resolve("key.txt"));
        createSecret("identity", Map.of("key.txt", Files.readString(key.file())));
        var backup = Minio.BUCKET + "/chart";
        var install = "install RELEASE CHART --set=tls.client.certManager=true,tls.peer.certManager=true"
                + ",s3.secretName=s3,backup.to=" + backup + ",backup.encryptTo[0]=" + key.recipient();
        assertThat(helmError(install)).contains("needs cert-manager");
        defineCertManager();
        helm(install + ",replicaCount=2").result();
        issueCertificate("client");
        issueCertificate("peer");
        scheme = "https";
        credentials = " --cacert=DIR/ca.crt --cert=DIR/tls.crt --key=DIR/tls.key".replace("DIR", "/etc/cetera/client");
        awaitReady(0);
        ctl("put key recorded");
        awaitRecorded(store, backup, 2);

        uninstall();
        var restore = install + ",replicaCount=2,restore.from=" + backup + WAIT_FLAGS;
        assertThat(helmError(restore)).contains("the volume claims " + pvcName(0) + ", " + pvcName(1) + " exist");
        delete("persistentvolumeclaims/" + pvcName(0));
        delete("persistentvolumeclaims/" + pvcName(1));
        await("no claims", TIMEOUT, () -> names("persistentvolumeclaims").isEmpty());
        helm(restore + " --set=restore.identitySecretName=identity").result();
        assertThat(ctl("get key")).isEqualTo("key\nrecorded");
        delete("secrets/identity");

        // A rollback removes the member and leaves its claim, on which a pod could not join again.
        var scaleUp = "upgrade RELEASE CHART --reuse-values --set=replicaCount=3" + WAIT_FLAGS;
        var ids = memberIds(2);
        helm(scaleUp).result();
        helm("rollback RELEASE 1" + WAIT_FLAGS).result();
        assertThat(memberIds(2)).isEqualTo(ids);
        await("the end of the last pod", TIMEOUT, () -> !names("pods").contains(pod(2)));
        assertThat(names("persistentvolumeclaims")).contains(pvcName(2));
        helm(scaleUp).result();

        ctl("put key later");
        loseVolume(0);
        awaitReady(0);
        assertThat(memberIds(3)).doesNotContain(ids.getFirst()).contains(ids.getLast());
        assertThat(ctl("get key --consistency=s")).isEqualTo("key\nlater");
    }

    private static long lastRevision(String list) {
        return Yaml.get(JsonParser.parseString(list), "0.lastRevision").getAsLong();
    }

    // Helm

    /// @param line arguments separated by spaces, in which RELEASE and CHART stand for the release and the packaged
    /// chart
    private Job helm(String line) throws Exception {
        var chart = Packages.file(".tgz").toString();
        return controlPlane.helm(Stream.of((line + " --namespace RELEASE").split(" "))
                .map(word -> word.equals("CHART") ? chart : word.replace("RELEASE", release))
                .toList());
    }

    private String helmError(String line) throws Exception {
        var job = helm(line);
        assertThat(job.exitCode()).as(line).isOne();
        return job.log();
    }

    // Members

    private String pod(int ordinal) {
        return release + "-" + ordinal;
    }

    private String pvcName(int ordinal) {
        return "data-" + pod(ordinal);
    }

    /// Runs `ceteractl` against the first member.
    private String ctl(String line) throws Exception {
        var endpoint = scheme + "://" + pod(0) + "." + release + "-peers." + release + ".svc.cluster.local:2379";
        var command = "ceteractl --dial-timeout=1m --command-timeout=1m --endpoints=" + endpoint + credentials;
        return kubelet.exec(pod(0), List.of((command + " " + line).split(" "))).result();
    }

    /// Checks that the members are exactly the first `count` pods, all voters, and returns their IDs in that order.
    private List<String> memberIds(int count) throws Exception {
        var members = Yaml.list(JsonParser.parseString(ctl("member list --write-out=json")), "members");
        assertThat(members).hasSize(count).noneMatch(member -> Yaml.has(member, "isLearner"));
        return IntStream.range(0, count)
                .mapToObj(ordinal -> Yaml.text(find(members, "name", pod(ordinal)), "ID"))
                .toList();
    }

    /// Returns the commit that each of three members logged at its last start.
    private List<String> runningCommits() throws Exception {
        var commits = new ArrayList<String>();
        for (int ordinal = 0; ordinal < 3; ordinal++) {
            commits.add(LOGGED_COMMIT
                    .matcher(kubelet.output(pod(ordinal)))
                    .results()
                    .toList()
                    .getLast()
                    .group(1));
        }
        return commits;
    }

    private void awaitReady(int ordinal) {
        await(
                pod(ordinal) + " is ready",
                TIMEOUT,
                () -> controlPlane
                        .get(path("pods/" + pod(ordinal)))
                        .filter(pod -> Yaml.listOrEmpty(pod, "status.conditions").stream()
                                .anyMatch(condition -> Yaml.text(condition, "type")
                                                .equals("Ready")
                                        && Yaml.text(condition, "status").equals("True")))
                        .isPresent());
    }

    /// Deletes a claim and its pod, and waits until that pod is gone.
    private void loseVolume(int ordinal) throws Exception {
        var path = path("pods/" + pod(ordinal));
        var uid = Yaml.text(controlPlane.get(path).orElseThrow(), "metadata.uid");
        delete("persistentvolumeclaims/" + pvcName(ordinal));
        delete("pods/" + pod(ordinal));
        await(
                "the end of " + pod(ordinal),
                TIMEOUT,
                () -> controlPlane
                        .get(path)
                        .filter(pod -> Yaml.text(pod, "metadata.uid").equals(uid))
                        .isEmpty());
    }

    // Kubernetes objects

    private String path(String object) {
        return "/api/v1/namespaces/" + release + "/" + object;
    }

    private List<String> names(String resource) throws Exception {
        return controlPlane.list(path(resource)).stream()
                .map(object -> Yaml.text(object, "metadata.name"))
                .toList();
    }

    private void delete(String object) throws Exception {
        assertThat(controlPlane.send("DELETE", path(object), "")).as(object).isPresent();
    }

    private static void create(String path, String json) throws Exception {
        assertThat(controlPlane.send("POST", path, json)).as(path).isPresent();
    }

    /// The API server rejects every pod in it that does not meet the restricted Pod Security Standard.
    private void createNamespace(String name) throws Exception {
        release = name;
        var labels = Map.of("pod-security.kubernetes.io/enforce", "restricted");
        create("/api/v1/namespaces", new Gson().toJson(Map.of("metadata", Map.of("name", name, "labels", labels))));
        await("the service account", TIMEOUT, () -> !names("serviceaccounts").isEmpty());
    }

    private void createSecret(String name, Map<String, String> data) throws Exception {
        create(path("secrets"), new Gson().toJson(Map.of("metadata", Map.of("name", name), "stringData", data)));
    }

    private static JsonElement find(List<JsonElement> objects, String field, String value) {
        return objects.stream()
                .filter(object -> Yaml.text(object, field).equals(value))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no " + field + " " + value + " in " + objects));
    }

    // A stand-in for cert-manager

    private static void defineCertManager() throws Exception {
        for (var kind :
                Map.of("issuers", "Issuer", "certificates", "Certificate").entrySet()) {
            create(
                    "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
                    CRD_TEMPLATE.replace("PLURAL", kind.getKey()).replace("KIND", kind.getValue()));
        }
        await(
                "cert-manager's resources",
                Cluster.WAIT_TIMEOUT,
                () -> controlPlane
                        .get("/apis/cert-manager.io/v1")
                        .filter(group -> Yaml.list(group, "resources").size() == 2)
                        .isPresent());
    }

    /// Follows one side's certificate to its self-signed CA, and writes its secret with the requested names.
    private void issueCertificate(String side) throws Exception {
        var group = "/apis/cert-manager.io/v1/namespaces/" + release;
        var certificates = controlPlane.list(group + "/certificates");
        var issuers = controlPlane.list(group + "/issuers");
        var leaf = find(certificates, "metadata.name", release + "-" + side);
        var issuer = find(issuers, "metadata.name", Yaml.text(leaf, "spec.issuerRef.name"));
        var ca = find(certificates, "spec.secretName", Yaml.text(issuer, "spec.ca.secretName"));
        assertThat(Yaml.get(ca, "spec.isCA").getAsBoolean()).isTrue();
        assertThat(Yaml.has(find(issuers, "metadata.name", Yaml.text(ca, "spec.issuerRef.name")), "spec.selfSigned"))
                .isTrue();
        assertThat(Yaml.texts(leaf, "spec.usages")).contains("server auth", "client auth");

        Path directory = Files.createDirectory(SCOPE.directory().resolve(side + "-certificates"));
        var issuerCa = new TestCa(directory, Yaml.text(ca, "spec.commonName"));
        var names = Yaml.texts(leaf, "spec.dnsNames").stream()
                .map(name -> "DNS:" + name)
                .toArray(String[]::new);
        var certificate = issuerCa.sign("leaf", CertificateSpec.of(Yaml.text(leaf, "spec.commonName"), names));
        createSecret(
                Yaml.text(leaf, "spec.secretName"),
                Map.of(
                        "ca.crt", Files.readString(issuerCa.file()),
                        "tls.crt", Files.readString(certificate.certificate()),
                        "tls.key", Files.readString(certificate.key())));
    }
}
