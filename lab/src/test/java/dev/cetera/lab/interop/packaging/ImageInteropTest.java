package dev.cetera.lab.interop.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import dev.cetera.version.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The OCI image, by itself and with the commands of kubeadm's manifest and of the Compose file.
@Tag("interop")
@Tag("release")
class ImageInteropTest {
    private static final long LIMIT_BYTES = 256 << 20;

    /// Prints the file with the memory limit of the current control group, in version 1 or 2.
    private static final String LIMIT_FILE_SCRIPT = """
            group=$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup)
            if [ -n "$group" ]; then
              echo "/sys/fs/cgroup/memory$group/memory.limit_in_bytes"
            else
              echo "/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)/memory.max"
            fi
            """;
    /// Debian's etcdctl: 10,000 puts from 50 clients, then 40 MB in values of 1 MB, which are read in one response.
    private static final String LOAD_SCRIPT = """
            ctl='etcdctl --endpoints=10.0.0.1:2379 --command-timeout=2m --dial-timeout=1m'
            $ctl check datascale --load=s >&2
            head -c 1000000 /dev/zero | tr '\\0' v >/srv/value
            seq 40 | xargs -P 2 -I N sh -c "$ctl put large/N </srv/value" >&2
            $ctl get --prefix large/ --print-value-only | wc -c
            """;

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Sandbox sandbox;

    @BeforeEach
    void unpack() throws Exception {
        sandbox = Container.prepare(scope.closing(new Sandbox(scope.directory())));
    }

    /// The member reads the limit as in a container, but the kernel does not enforce it: the test leaves the machine's
    /// control groups alone, and samples the memory that could not be reclaimed.
    @Test
    void theDefaultCommandWorksIn256MiBAsAnyUser() throws Exception {
        sandbox.run("echo \"$1\" >/srv/limit", String.valueOf(LIMIT_BYTES));
        var container = new Container(sandbox, 1, 1234)
                .mountNamedVolume("/var/lib/etcd")
                .mountReadOnly("/srv/limit", sandbox.run(LIMIT_FILE_SCRIPT))
                .setEnv("ETCD_LISTEN_CLIENT_URLS", "http://0.0.0.0:2379")
                .setEnv("ETCD_ADVERTISE_CLIENT_URLS", "http://10.0.0.1:2379");
        var member = container.start(Container.defaultCommand(sandbox));
        sandbox.awaitHealthy(member, "http://10.0.0.1:2379/readyz");
        assertThat(extractNumber("heap of at most (\\d+) MiB", member.log()) << 20)
                .isLessThanOrEqualTo(LIMIT_BYTES / 2);

        var status = Path.of("/proc/" + member.server().pid() + "/status");
        var peak = new AtomicLong();
        var load = sandbox.start(LOAD_SCRIPT);
        Await.await("the end of the load", Duration.ofMinutes(10), () -> {
            peak.accumulateAndGet(extractNumber("RssAnon:\\s+(\\d+) kB", Files.readString(status)) << 10, Math::max);
            return !load.isAlive();
        });
        assertThat(load.result()).isEqualTo("40000040");
        System.out.println("peak anonymous memory: " + (peak.get() >> 20) + " MiB");
        assertThat(peak.get()).isBetween(1L, LIMIT_BYTES);

        assertThat(container.etcdctl("put grüße hello")).isEqualTo("OK");
        assertThat(container.etcdctl("get grüße")).isEqualTo("grüße\nhello");
        assertThat(member.terminate()).isZero();
        container
                .start(List.of("/usr/local/bin/etcdutl", "defrag", "--data-dir=default.etcd"))
                .result();
    }

    private static long extractNumber(String pattern, String text) throws IOException {
        var matcher = Pattern.compile(pattern).matcher(text);
        if (!matcher.find()) {
            throw new IOException("no " + pattern + " in " + text);
        }
        return Long.parseLong(matcher.group(1));
    }

    @Test
    void runsTheManifestThatKubeadmWrites() throws Exception {
        Files.copy(
                ReferencePrograms.path("kubernetes-server", "kubeadm"),
                scope.directory().resolve("kubeadm"));
        var pod = Yaml.parse(sandbox.run("""
                cat >/srv/kubeadm.yaml <<END
                apiVersion: kubeadm.k8s.io/v1beta4
                kind: InitConfiguration
                localAPIEndpoint: {advertiseAddress: 10.0.0.1}
                nodeRegistration: {name: node1, criSocket: "unix:///run/none.sock"}
                ---
                apiVersion: kubeadm.k8s.io/v1beta4
                kind: ClusterConfiguration
                kubernetesVersion: v1.34.3
                encryptionAlgorithm: ECDSA-P256
                END
                for phase in 'certs etcd-'{ca,server,peer,healthcheck-client} 'etcd local'; do
                  /shared/kubeadm init phase $phase --config /srv/kubeadm.yaml >&2
                done
                cat /etc/kubernetes/manifests/etcd.yaml
                """));
        var pki = "/etc/kubernetes/pki/etcd";
        var container =
                new Container(sandbox, 1, 0).mountVolume("/var/lib/etcd").mountReadOnly(pki, pki);
        var member = container.start(Yaml.texts(pod, "spec.containers.0.command"));

        // The probes use the host's loopback address.
        var probe = "nsenter --net=/run/netns/host1 curl -fsS --retry 120 --retry-delay 1 --retry-all-errors \"$1\"";
        for (var kind : List.of("startup", "liveness", "readiness")) {
            var path = Yaml.text(pod, "spec.containers.0." + kind + "Probe.httpGet.path");
            assertThat(sandbox.run(probe, "http://127.0.0.1:2381" + path))
                    .as(member.log())
                    .isEqualTo("ok");
        }
        var tls =
                "--endpoints=https://10.0.0.1:2379 --cacert=PKI/ca.crt --cert=PKI/healthcheck-client.crt --key=PKI/healthcheck-client.key "
                        .replace("PKI", pki);
        assertThat(container.etcdctl(tls + "put key value")).isEqualTo("OK");
        assertThat(container.etcdctl(tls + "get key")).isEqualTo("key\nvalue");
    }

    @Test
    void theServicesOfTheComposeFileFormACluster() throws Exception {
        var compose = ReferencePrograms.path("docker-compose", "docker-compose").toString();
        var file = Packages.file("compose.yaml").toString();
        var project = Yaml.parse(Job.run(scope.directory(), compose, "--file", file, "config", "--format", "json"));
        var image = sandbox.run("jq -r '.[0].RepoTags[0]' /srv/layout/manifest.json");

        var containers = new ArrayList<Container>();
        for (var service : project.getAsJsonObject("services").entrySet()) {
            assertThat(Yaml.text(service.getValue(), "image")).isEqualTo(image);
            var container = new Container(sandbox, containers.size() + 1, 0)
                    .addHostName(service.getKey())
                    .mountVolume(Yaml.text(service.getValue(), "volumes.0.target"));
            Yaml.get(service.getValue(), "environment")
                    .getAsJsonObject()
                    .asMap()
                    .forEach((name, value) -> container.setEnv(name, value.getAsString()));
            containers.add(container);
        }
        var members = new ArrayList<Job>();
        for (var container : containers) {
            members.add(container.start(Container.defaultCommand(sandbox)));
        }
        for (int i = 0; i < 3; i++) {
            sandbox.awaitHealthy(members.get(i), "http://" + containers.get(i).address() + ":2379/readyz");
        }

        assertThat(containers.get(1).etcdctl("put key value")).isEqualTo("OK");
        assertThat(containers.get(2).etcdctl("get key")).isEqualTo("key\nvalue");
        assertThat(containers.get(2).etcdctl("endpoint status --cluster").lines())
                .hasSize(3)
                .allMatch(line -> line.contains(Releases.NEWEST.text()));
        var check = Yaml.texts(project, "services.s1.healthcheck.test");
        assertThat(containers.get(0).start(check.subList(1, check.size())).result())
                .contains("is healthy");
    }
}
