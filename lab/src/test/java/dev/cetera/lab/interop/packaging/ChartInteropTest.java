package dev.cetera.lab.interop.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import dev.cetera.lab.cluster.ApiServer;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.version.Releases;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The Helm chart: linted, installed through a real kube-apiserver, and run as three containers with what it renders.
/// [ChartOperationsInteropTest] runs it under controllers.
@Tag("interop")
@Tag("release")
class ChartInteropTest {
    private static final String TLS = "--set=tls.client.secretName=client,tls.peer.secretName=peer";
    private static final String OPEN = "--set=allowOpenAccess=true";
    private static final String OPTIONS = "--set=serviceMonitor.enabled=true,serviceMonitor.labels.team=a"
            + ",antiAffinity=preferred,persistence.storageClassName=fast,priorityClassName=high,nodeSelector.disk=ssd"
            + ",tolerations[0].operator=Exists,imagePullSecrets[0].name=pull,podAnnotations.a=b"
            + ",extraArgs[0]=--max-txn-ops=256,extraEnv[0].name=CETERA_JAVA_OPTS,extraEnv[0].value=-Xmx1g"
            + ",auth.rootSecretName=root,backup.to=s3://backups/a,backup.extraArgs[0]=--retention=1h"
            + ",backup.resources.limits.memory=1Gi,s3.endpoint=https://s3.invalid,s3.region=a,s3.secretName=s3"
            + ",s3.serviceAccountName=backup,s3.caSecretName=ca,s3.extraEnv[0].name=A,s3.extraEnv[0].value=b";
    private static final String PRE_STOP_COMMAND = "spec.template.spec.containers.0.lifecycle.preStop.exec.command";
    /// The fields of the Prometheus operator's resource that the chart uses.
    private static final String SERVICE_MONITOR = """
            {"metadata": {"name": "servicemonitors.monitoring.coreos.com"},
             "spec": {"group": "monitoring.coreos.com", "scope": "Namespaced",
               "names": {"plural": "servicemonitors", "kind": "ServiceMonitor"},
               "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema":
                 {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}]}}""";

    @RegisterExtension
    final TestScope scope = new TestScope();

    /// @param line arguments separated by spaces, in which CHART stands for the packaged chart
    private Job helm(String line) throws Exception {
        var chart = Packages.file(".tgz").toString();
        var home = scope.directory();
        var helm = ReferencePrograms.path("helm", "helm").toString();
        var command =
                new ArrayList<>(List.of("env", "-i", "HOME=" + home, "KUBECONFIG=" + home.resolve("kubeconfig"), helm));
        Stream.of(line.split(" "))
                .map(word -> word.equals("CHART") ? chart : word)
                .forEach(command::add);
        return new Job(home, command);
    }

    @Test
    void chartPassesLintAndRejectsAMisspelledValue() throws Exception {
        assertThat(helm("lint --strict CHART " + OPEN).result()).contains("0 chart(s) failed");
        assertThat(helm("lint --strict CHART " + TLS + " " + OPTIONS).result()).contains("0 chart(s) failed");
        var misspelled = helm("template CHART --set=tls.peer.secret=peer");
        assertThat(misspelled.exitCode()).isOne();
        assertThat(misspelled.log()).contains("'secret' not allowed");
        var rendered = helm("template CHART --set=restore.from=s3://backups/a " + OPEN);
        assertThat(rendered.exitCode()).isOne();
        assertThat(rendered.log()).contains("restore.from needs 'helm install'");
    }

    @Test
    void withoutValuesTheChartFailsWithTheCommandsForACaFile() throws Exception {
        var install = helm("template db CHART --namespace=prod");
        assertThat(install.exitCode()).isOne();
        assertThat(install.log())
                .contains("ceteractl ca init cluster.pem", "--set tls.clusterCa.secretName=db-ca")
                .contains("kubectl create secret generic db-ca --namespace prod --from-file=cluster.pem")
                .contains("--set allowOpenAccess=true")
                .doesNotContain("--reuse-values", "kind: ");
    }

    @Test
    void anOpenPortRendersOnlyOnRequestAndTheRequestTurnsNoTlsOff() throws Exception {
        var clients = List.of(
                "secretName=", "secretName=a", "certManager=true", "secretName=a,tls.client.requireCertificate=false");
        var choices = new ArrayList<>(List.of("tls.clusterCa.secretName=ca"));
        for (var client : clients) {
            for (var peer : List.of("secretName=", "secretName=b", "certManager=true")) {
                choices.add("tls.client." + client + ",tls.peer." + peer);
            }
        }
        int mutual = 0;
        for (var choice : choices) {
            var template = "template db CHART --set=" + choice;
            var allowed = helm(template + " " + OPEN).result();
            assertThat(allowed).doesNotContain("NetworkPolicy");
            boolean hasCaFile = allowed.contains("- --cluster-ca=");
            boolean closesClientPort = hasCaFile || allowed.contains("- --client-cert-auth");
            boolean closesPeerPort = hasCaFile || allowed.contains("- --peer-client-cert-auth");
            // Null removes the value, which a release of an older chart lacks too.
            for (var unasked : List.of(helm(template), helm(template + ",allowOpenAccess=null"))) {
                if (closesClientPort && closesPeerPort) {
                    assertThat(unasked.result()).isEqualTo(allowed);
                } else {
                    assertThat(unasked.exitCode()).as(choice).isOne();
                    assertThat(unasked.log().contains("the client port"))
                            .as(choice)
                            .isEqualTo(!closesClientPort);
                    assertThat(unasked.log().contains("the peer port"))
                            .as(choice)
                            .isEqualTo(!closesPeerPort);
                }
            }
            mutual += closesClientPort && closesPeerPort ? 1 : 0;
        }
        assertThat(mutual).isEqualTo(5);
    }

    @Test
    void aNewReleaseHasOneCaForBothPortsOnlyOnRequest() throws Exception {
        var issuers = "tls.client.certManager=true,tls.peer.certManager=true,tls.client.issuerRef.name=";
        var shared = List.of(
                "tls.client.secretName=tls,tls.peer.secretName=tls",
                "tls.client.secretName=db-cetera-peer-tls,tls.peer.certManager=true",
                issuers + "corp,tls.peer.issuerRef.name=corp,tls.peer.issuerRef.kind=Issuer",
                issuers + "db-cetera-peer-ca");
        for (var values : shared) {
            var template = "template db CHART --set=" + values;
            var refused = helm(template);
            assertThat(refused.exitCode()).as(values).isOne();
            assertThat(refused.log()).contains("act as a member", "a CA of its own", "allowOpenAccess=true", "Argo CD");
            assertThat(helm(template + " " + OPEN).result())
                    .contains("- --peer-client-cert-auth")
                    .isEqualTo(helm(template + " --is-upgrade").result());
        }
        var existing = "template db CHART --set=initialClusterState=existing," + shared.getFirst();
        assertThat(helm(existing).exitCode()).isZero();
        var restored = helm(existing + ",restore.from=s3://backups/a");
        assertThat(restored.exitCode()).isOne();
        assertThat(restored.log()).contains("act as a member");
        for (var values : List.of(
                issuers + "corp",
                issuers + "corp,tls.peer.issuerRef.name=peers",
                issuers + "corp,tls.peer.issuerRef.name=corp,tls.peer.issuerRef.kind=ClusterIssuer",
                "tls.client.secretName=a,tls.peer.secretName=b,tls.client.issuerRef.name=x,tls.peer.issuerRef.name=x")) {
            assertThat(helm("template db CHART --set=" + values).exitCode())
                    .as(values)
                    .isZero();
        }
    }

    @Test
    void anUpgradeWithOneCaGoesOnAndSaysSo() throws Exception {
        var _ = apiServer();
        var upgrade = "upgrade --install db CHART --set=tls.client.secretName=tls,tls.peer.secretName=tls";
        var first = helm(upgrade);
        assertThat(first.exitCode()).isOne();
        assertThat(first.log()).contains("allowOpenAccess=true");

        assertThat(helm(upgrade + " " + OPEN).result()).contains("REVISION: 1", "can act as a member");
        assertThat(helm(upgrade).result()).contains("REVISION: 2", "the secret tls", "can act as a member");
        assertThat(helm(upgrade + ",tls.peer.secretName=peer").result())
                .contains("REVISION: 3")
                .doesNotContain("act as a member");
    }

    @Test
    void stopDelayIsOnByDefaultAndExtendsTheGracePeriod() throws Exception {
        var gracePeriod = "spec.template.spec.terminationGracePeriodSeconds";
        // Null removes the value, which a release of an older chart lacks too.
        for (var settings : List.of("", ",stopDelaySeconds=null")) {
            var statefulSet = render("statefulset", settings);
            assertThat(Yaml.text(statefulSet, PRE_STOP_COMMAND + ".2")).contains("sleep 15 ");
            assertThat(Yaml.get(statefulSet, gracePeriod).getAsInt()).isEqualTo(45);
        }
        var withoutDelay = render("statefulset", ",stopDelaySeconds=0");
        assertThat(withoutDelay.toString()).doesNotContain("preStop");
        assertThat(Yaml.get(withoutDelay, gracePeriod).getAsInt()).isEqualTo(30);
    }

    @Test
    void valuesForOpenShiftLeaveNoFixedIds() throws Exception {
        var rendered = helm(
                "template CHART " + OPTIONS + ",tls.clusterCa.secretName=ca"
                        + ",podSecurityContext.runAsUser=null,podSecurityContext.runAsGroup=null,podSecurityContext.fsGroup=null");
        assertThat(rendered.result()).contains("runAsNonRoot: true").doesNotContain("65532", "runAsUser", "fsGroup:");
    }

    @Test
    void chartInstallsAndPeerUrlChangesNeedConfirmation() throws Exception {
        var api = apiServer();
        var definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
        assertThat(api.post(definitions, SERVICE_MONITOR)).isEqualTo(201);
        assertThat(api.post("/api/v1/namespaces", """
                {"metadata": {"name": "strict", "labels": {"pod-security.kubernetes.io/warn": "restricted"}}}""")).isEqualTo(201);
        Await.await(
                "the ServiceMonitor resource",
                Cluster.WAIT_TIMEOUT,
                () -> api.get("/apis/monitoring.coreos.com/v1").contains("ServiceMonitor"));

        for (var release : List.of("plain CHART " + OPEN, "full CHART " + TLS + " " + OPTIONS)) {
            var install = helm("install --namespace=strict " + release);
            assertThat(install.result()).contains("STATUS: deployed");
            assertThat(install.log()).doesNotContainIgnoringCase("warning");
        }
        assertThat(api.get("/apis/policy/v1/namespaces/strict/poddisruptionbudgets"))
                .contains("plain-cetera");
        assertThat(api.get("/apis/monitoring.coreos.com/v1/namespaces/strict/servicemonitors"))
                .contains("full-cetera")
                .doesNotContain("plain-cetera");

        var withoutItsValues = helm("upgrade --namespace=strict full CHART --set=image.tag=next");
        assertThat(withoutItsValues.exitCode()).isOne();
        assertThat(withoutItsValues.log()).contains("If this release has TLS, its values are missing");

        var upgrade = "upgrade --namespace=strict plain CHART " + OPEN + ",";
        for (var change : List.of("persistence.size=16Gi", "persistence.storageClassName=fast")) {
            var refused = helm(upgrade + change + ",replicaCount=1 --timeout=5s");
            assertThat(refused.exitCode()).isOne();
            assertThat(refused.log()).contains(change.split("=", 2)[0], "which Kubernetes cannot change");
        }
        assertThat(api.get("/apis/batch/v1/namespaces/strict/jobs")).doesNotContain("plain-cetera-leave");
        assertThat(helm(upgrade + "image.tag=next,persistence.size=8192Mi").result())
                .contains("REVISION: 2");

        var existing = "upgrade --namespace=strict plain CHART --reuse-values --set=initialClusterState=existing,";
        assertThat(confirmationFor(existing + "tls.peer.secretName=peer")).isNotEmpty();
        var confirmed = "clusterDomain=other.local," + confirmationFor(existing + "clusterDomain=other.local");
        assertThat(helm(upgrade + confirmed).exitCode())
                .as("with the state new")
                .isOne();
        assertThat(helm(existing + confirmed).result()).contains("REVISION: 3");
        assertThat(confirmed)
                .as("the kept confirmation")
                .doesNotContain(confirmationFor(existing + "clusterDomain=third.local"));

        // The manual's procedure. Without controllers, there are no pods to orphan, and no job runs.
        var statefulSet = "/apis/apps/v1/namespaces/strict/statefulsets/plain-cetera";
        assertThat(api.delete(statefulSet)).isEqualTo(200);
        assertThat(helm(existing + "persistence.size=16.5Gi --no-hooks").result())
                .contains("REVISION: 4");
        assertThat(api.get(statefulSet)).contains("16896Mi");
        assertThat(helm(existing + "image.tag=last").result()).contains("REVISION: 5");
    }

    /// Runs an upgrade that must be refused, and returns the setting that the refusal asks for.
    private String confirmationFor(String upgrade) throws Exception {
        var result = helm(upgrade);
        assertThat(result.exitCode()).as(upgrade).isOne();
        var setting = Pattern.compile("confirmMembers=members-\\w+").matcher(result.log());
        assertThat(setting.find()).as(result.log()).isTrue();
        return setting.group();
    }

    private ApiServer apiServer() throws Exception {
        var ca = new TestCa(scope.directory(), "ca");
        var memberCertificate = ca.sign("member", CertificateSpec.of("member", "IP:127.0.0.1"));
        var tls = new ClusterTls(ca.file(), memberCertificate.certificate(), memberCertificate.key());
        var store = scope.closing(Cluster.withTls(tls, scope.directory(), 1));
        store.start(List.of(Program.etcd("3.6")));
        var api = scope.closing(
                new ApiServer(scope.directory(), tls, store.member(0).endpoint()));
        Files.writeString(scope.directory().resolve("kubeconfig"), api.kubeconfig());
        api.awaitReady();
        return api;
    }

    @Test
    void threeContainersWithTheRenderedArgumentsFormAClusterWithTls() throws Exception {
        var statefulSet = render("statefulset", "");
        var config = render("configmap", "");
        var spec = Yaml.get(statefulSet, "spec.template.spec.containers.0");
        var domain = Yaml.text(statefulSet, "spec.serviceName") + ".prod.svc.cluster.local";
        var sandbox = Container.prepare(scope.closing(new Sandbox(scope.directory())));
        new TestCa(scope.directory(), "ca").sign("tls", CertificateSpec.of("member", "DNS:*." + domain));
        sandbox.run(
                "cd /shared; install -D -t /srv/secret tls.key; install tls.pem /srv/secret/tls.crt; install ca.pem /srv/secret/ca.crt");
        var limits = Yaml.get(render("limits", ""), "data").getAsJsonObject().get("limits.yaml");
        sandbox.run("mkdir /srv/limits; echo \"$1\" >/srv/limits/limits.yaml", limits.getAsString());
        var dockerNames = sandbox.run("jq -r '.[0].RepoTags[]' /srv/layout/manifest.json");
        assertThat(dockerNames.lines()).contains(Yaml.text(spec, "image"));
        assertThat(sandbox.run("jq -r '.manifests[].annotations.\"io.containerd.image.name\"' /srv/layout/index.json"))
                .isEqualTo(dockerNames);

        var pods = new ArrayList<Container>();
        var members = new ArrayList<Job>();
        int user = Yaml.get(statefulSet, "spec.template.spec.securityContext.runAsUser")
                .getAsInt();
        for (int i = 0; i < Yaml.get(statefulSet, "spec.replicas").getAsInt(); i++) {
            var name = Yaml.text(statefulSet, "metadata.name") + "-" + i;
            pods.add(new Container(sandbox, i + 1, user).addHostName(name + "." + domain));
            members.add(start(pods.get(i), spec, config, name));
            // The first one is alive without a quorum, and before the names of its peers resolve.
            sandbox.awaitHealthy(members.get(i), probe(pods.get(i), spec, "startupProbe"));
        }
        assertThat(pods).hasSize(3);
        for (int i = 0; i < pods.size(); i++) {
            sandbox.awaitHealthy(members.get(i), probe(pods.get(i), spec, "livenessProbe"));
            sandbox.awaitHealthy(members.get(i), probe(pods.get(i), spec, "readinessProbe"));
        }

        var tls = "--cacert=DIR/ca.crt --cert=DIR/tls.crt --key=DIR/tls.key --endpoints=https://db-cetera-"
                .replace("DIR", "/etc/cetera/client");
        assertThat(pods.get(0).etcdctl(tls + "1." + domain + ":2379 put key value"))
                .isEqualTo("OK");
        assertThat(pods.get(0).etcdctl(tls + "2." + domain + ":2379 get key")).isEqualTo("key\nvalue");
        assertThat(pods.get(0)
                        .etcdctl(tls + "0." + domain + ":2379 endpoint status --cluster")
                        .lines())
                .hasSize(3)
                .allMatch(line -> line.contains(Releases.NEWEST.text()));

        assertThat(preStopTrace(sandbox, user, "db-cetera-2")).contains("+ busybox sleep 1");
        assertThat(preStopTrace(sandbox, user, "db-2-cetera-3")).doesNotContain("sleep");

        // The job of a scale-down, which reads the old count.
        var leaveContainer = Yaml.get(render("leave", ",replicaCount=2"), "spec.template.spec.containers.0");
        start(new Container(sandbox, 1, user), leaveContainer, config, "leave").result();
        assertThat(members.get(2).exitCode()).isZero();
        assertThat(pods.get(0)
                        .etcdctl(tls + "0." + domain + ":2379 member list")
                        .lines())
                .hasSize(2);
    }

    /// Runs the `preStop` hook in the image, and returns the shell's trace of it.
    private String preStopTrace(Sandbox sandbox, int user, String podName) throws Exception {
        var command = Yaml.list(render("statefulset", ",stopDelaySeconds=1"), PRE_STOP_COMMAND).stream()
                .map(JsonElement::getAsString)
                .toList();
        var hook = new Container(sandbox, 1, user)
                .setEnv("POD_NAME", podName)
                .setEnv("SHELLOPTS", "xtrace")
                .start(command);
        assertThat(hook.exitCode()).isZero();
        return hook.log();
    }

    /// @param settings appended to those for TLS
    private JsonElement render(String template, String settings) throws Exception {
        return Yaml.parse(
                helm("template db CHART --namespace=prod --show-only=templates/" + template + ".yaml " + TLS + settings)
                        .result());
    }

    /// Does a kubelet's work for one pod.
    private static Job start(Container pod, JsonElement spec, JsonElement config, String name) throws Exception {
        for (var mount : Yaml.list(spec, "volumeMounts")) {
            var path = Yaml.text(mount, "mountPath");
            var _ = switch (Yaml.text(mount, "name")) {
                case "client-tls", "peer-tls" -> pod.mountReadOnly("/srv/secret", path);
                case "limits" -> pod.mountReadOnly("/srv/limits", path);
                default -> pod.mountVolume(path);
            };
        }
        var variables = new HashMap<String, String>();
        for (var variable : Yaml.list(spec, "env")) {
            var value = Yaml.has(variable, "value") ? Yaml.text(variable, "value") : name;
            if (Yaml.has(variable, "valueFrom.configMapKeyRef")) {
                value = Yaml.text(config, "data." + Yaml.text(variable, "valueFrom.configMapKeyRef.key"));
            }
            variables.put(Yaml.text(variable, "name"), value);
        }
        variables.forEach(pod::setEnv);
        return pod.start(Stream.concat(Yaml.list(spec, "command").stream(), Yaml.listOrEmpty(spec, "args").stream())
                .map(argument -> Yaml.expand(argument.getAsString(), variables))
                .toList());
    }

    private static String probe(Container pod, JsonElement spec, String kind) {
        return "http://" + pod.address() + Yaml.probeTarget(spec, kind);
    }
}
