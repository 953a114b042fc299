package dev.cetera.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.cetera.config.Config;
import dev.cetera.config.Retention;
import dev.cetera.embed.MemberBuilder.Release;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Builds configurations only; no member is started.
class MemberBuilderTest {
    private static final URI PEER = URI.create("https://127.0.0.1:1");

    @Test
    void everyMethodSetsItsFlags() {
        var config = Cetera.builder()
                .name("a")
                .dataDir(Path.of("/data dir"))
                .walDir(Path.of("/wal"))
                .clientUrls(URI.create("https://127.0.0.1:2"), URI.create("http://[::1]:3"))
                .advertiseClientUrls(URI.create("https://localhost:2"))
                .peerUrls(URI.create("https://127.0.0.1:4"))
                .advertisePeerUrls(PEER)
                .metricsUrls(URI.create("http://127.0.0.1:5"))
                .initialMember("a", PEER)
                .initialMember("b", URI.create("https://127.0.0.1:6"))
                .clusterToken("t")
                .joinExisting()
                .release(Release.V3_6)
                .heartbeatInterval(Duration.ofMillis(50))
                .electionTimeout(Duration.ofSeconds(2))
                .quotaBytes(1L << 32)
                .maxRequestBytes(4096)
                .retainHistory(Duration.ofMinutes(90))
                .clientTls(Path.of("c.pem"), Path.of("c.key"))
                .requireClientCertificates(Path.of("ca.pem"))
                .peerTls(Path.of("p.pem"), Path.of("p.key"), Path.of("pca.pem"))
                .flag("max-txn-ops", "7")
                .config();

        assertThat(config)
                .isEqualTo(Config.ofFlags(
                        "--name=a",
                        "--data-dir=/data dir",
                        "--wal-dir=/wal",
                        "--listen-client-urls=https://127.0.0.1:2,http://[::1]:3",
                        "--advertise-client-urls=https://localhost:2",
                        "--listen-peer-urls=https://127.0.0.1:4",
                        "--initial-advertise-peer-urls=https://127.0.0.1:1",
                        "--listen-metrics-urls=http://127.0.0.1:5",
                        "--initial-cluster=a=https://127.0.0.1:1,b=https://127.0.0.1:6",
                        "--initial-cluster-token=t",
                        "--initial-cluster-state=existing",
                        "--initial-cluster-release=3.6",
                        "--heartbeat-interval=50",
                        "--election-timeout=2000",
                        "--quota-backend-bytes=4294967296",
                        "--max-request-bytes=4096",
                        "--auto-compaction-retention=5400000000000ns",
                        "--cert-file=c.pem",
                        "--key-file=c.key",
                        "--trusted-ca-file=ca.pem",
                        "--client-cert-auth",
                        "--peer-cert-file=p.pem",
                        "--peer-key-file=p.key",
                        "--peer-trusted-ca-file=pca.pem",
                        "--peer-client-cert-auth",
                        "--max-txn-ops=7"));
    }

    @Test
    void omittedSettingsAreDerivedFromNameAndUrls() {
        var config = Cetera.builder()
                .name("a")
                .peerUrls(PEER)
                .clientUrls(URI.create("http://127.0.0.1:2"))
                .retainHistory(Duration.ofHours(1))
                .retainRevisions(100)
                .config();

        assertThat(config.dataDir()).isEqualTo("a.etcd");
        assertThat(config.bootstrap().initialCluster()).isEqualTo("a=" + PEER);
        assertThat(config.addresses().advertiseClient())
                .isEqualTo(config.addresses().listenClient());
        assertThat(config.retention()).isEqualTo(new Retention.Revisions(100));
    }

    @Test
    void anUnnamedMemberIsItsOwnInitialCluster() {
        var config = Cetera.builder()
                .peerUrls(PEER, URI.create("https://127.0.0.1:2"))
                .config();

        assertThat(config.bootstrap().initialCluster())
                .isEqualTo("default=https://127.0.0.1:1,default=https://127.0.0.1:2");
    }

    @Test
    void everyReleaseIsAValueOfItsFlag() {
        assertThat(Release.values())
                .extracting(release ->
                        Cetera.builder().release(release).config().settings().text("initial-cluster-release"))
                .containsExactly("3.3", "3.4", "3.5", "3.6", "3.7", "latest");
    }

    @Test
    void errorNamesTheInvalidSetting() {
        assertThatIllegalArgumentException()
                .isThrownBy(() ->
                        Cetera.builder().electionTimeout(Duration.ofMillis(200)).config())
                .withMessageContaining("election-timeout");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Cetera.builder().flag("no-such", "1").config())
                .withMessageContaining("no-such");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Cetera.builder().flag("--name", "a"))
                .withMessageContaining("without leading dashes");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Cetera.builder().initialMember("a,b", PEER))
                .withMessageContaining("a,b");
        assertThatIllegalArgumentException().isThrownBy(() -> Cetera.builder().clientUrls());
    }
}
