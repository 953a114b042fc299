package dev.cetera.lab.interop.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cetera.lab.cluster.ApiServer;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// `ceteractl top` and `--limits-file` with real processes.
@Tag("interop")
class UsageInteropTest {
    private static final String NAMESPACE = "/api/v1/namespaces/default/";

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final AtomicInteger sequence = new AtomicInteger();

    @Test
    @Tag("release")
    void topReportsAKubernetesEventFloodAndALimitRejectsIt() throws Exception {
        var ca = new TestCa(scope.directory(), "etcd-ca");
        var memberCertificate = ca.sign("member", CertificateSpec.of("kube-apiserver-etcd-client", "IP:127.0.0.1"));
        var tls = new ClusterTls(ca.file(), memberCertificate.certificate(), memberCertificate.key());
        var limits = Files.writeString(scope.directory().resolve("limits.yml"), "limits: []");
        var cluster = scope.closing(Cluster.withTls(tls, scope.directory(), 1))
                .start(List.of(
                        Program.underTest().withFlags("--initial-cluster-release=latest", "--limits-file=" + limits)));
        var ctl = Ceteractl.forMember(cluster.member(0))
                .withFlags("--cacert=" + tls.caFile(), "--cert=" + tls.certificate(), "--key=" + tls.key());
        var api = scope.closing(
                new ApiServer(scope.directory(), tls, cluster.member(0).endpoint()));
        api.awaitReady();
        cluster.eventually("the default namespace exists", () -> createConfigMap(api) == 201);

        for (int i = 0; i < 500; i++) {
            assertThat(createEvent(api)).isEqualTo(201);
        }

        var top = top(ctl, "");
        assertThat(firstRow(top, "prefixes").get("name").getAsString()).isEqualTo("/registry/events/");
        assertThat(firstRow(top, "clients").toString()).contains("\"certificate\"", "\"kube-apiserver-etcd-client\"");
        assertThat(firstRow(top, "stored").get("prefix").getAsString()).isEqualTo("/registry/events/");
        assertThat(firstRow(top, "stored").get("keys").getAsInt()).isGreaterThanOrEqualTo(500);

        Files.writeString(limits, "limits: [{prefix: /registry/events/, max-bytes: 100KiB}]");
        cluster.eventually("events are refused", () -> createEvent(api) >= 400);
        assertThat(createConfigMap(api)).isEqualTo(201);
        ctl.runOk("del --prefix /registry/events/");
        assertThat(createEvent(api)).isEqualTo(201);
    }

    private int createConfigMap(ApiServer api) throws IOException, InterruptedException {
        return api.post(NAMESPACE + "configmaps", "{\"metadata\":{\"name\":\"c" + sequence.incrementAndGet() + "\"}}");
    }

    private int createEvent(ApiServer api) throws IOException, InterruptedException {
        return api.post(
                NAMESPACE + "events",
                "{\"metadata\":{\"name\":\"e" + sequence.incrementAndGet() + "\"},\"message\":\"" + "x".repeat(500)
                        + "\",\"involvedObject\":{\"namespace\":\"default\"}}");
    }

    @Test
    void topAndLimitsWorkWithAGoLeaderAuthAndAMemberDown() throws Exception {
        var limits = Files.writeString(scope.directory().resolve("limits.yml"), "limits: [{prefix: /q/, max-keys: 1}]");
        var cetera = Program.underTest().withFlags("--initial-cluster-release=3.7", "--limits-file=" + limits);
        var cluster =
                scope.closing(Cluster.of(scope.directory(), 3)).start(List.of(Program.etcd("3.7"), cetera, cetera));
        var etcd = cluster.member(0);
        cluster.moveLeader(etcd);
        for (var command :
                List.of("user add root:secret", "user grant-role root root", "user add guest:secret", "auth enable")) {
            Ceteractl.forMember(etcd).runOk(command);
        }

        asRoot(etcd).runOk("put /q/a 1");
        asRoot(etcd).runOk("put /q/b 2"); // an etcd member enforces no limit
        asRoot(cluster.member(1)).runOk("get /q/b");
        assertThat(asRoot(cluster.member(1)).run("put /q/c 3").err())
                .contains("etcdserver: limit exceeded: max-keys 1 for prefix \"/q/\"");
        asRoot(cluster.member(2)).runOk("put /other/key value");

        var top = top(asRoot(etcd), " --sort=written");
        assertThat(top.getAsJsonArray("members")).map(JsonElement::getAsString).containsExactlyInAnyOrder("m2", "m3");
        assertThat(firstRow(top, "prefixes").get("name").getAsString()).isEqualTo("/other/");
        assertThat(firstRow(top, "clients").toString()).contains("\"user\"", "\"root\"");
        assertThat(Ceteractl.forMember(etcd)
                        .withFlags("--user=guest:secret")
                        .run("top")
                        .err())
                .contains("permission denied");

        cluster.member(2).kill();
        assertThat(asRoot(cluster.member(1)).runOk("top"))
                .contains("on m2; without", "m1 (does not report usage)", "m3 (unreachable)", "user root")
                .containsPattern("/q/ \\| +2 \\| +10 B");
    }

    private static Ceteractl asRoot(Member member) {
        return Ceteractl.forMember(member).withFlags("--user=root:secret");
    }

    private static JsonObject top(Ceteractl ctl, String flags) {
        return JsonParser.parseString(ctl.runOk("top -w json" + flags)).getAsJsonObject();
    }

    private static JsonObject firstRow(JsonObject top, String list) {
        return top.getAsJsonArray(list).get(0).getAsJsonObject();
    }
}
