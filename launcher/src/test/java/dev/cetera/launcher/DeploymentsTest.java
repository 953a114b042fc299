package dev.cetera.launcher;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.tls.TestCa;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Starts a member with the settings that common installers give etcd. Only addresses and paths differ.
final class DeploymentsTest {
    @TempDir
    private Path dir;

    private Map<String, String> placeholders = Map.of();

    @BeforeEach
    void createCertificates() {
        var ca = new TestCa(dir, "ca");
        var identity = ca.sign("member", TestCa.CertificateSpec.of("member", "127.0.0.1"));
        placeholders = Map.of(
                "$DATA", dir.resolve("data").toString(),
                "$CA", ca.file().toString(),
                "$PEM", identity.certificate().toString(),
                "$KEY", identity.key().toString(),
                "$TLS", "https://127.0.0.1:0",
                "$PLAIN", "http://127.0.0.1:0",
                "$OTHER", "http://localhost:0");
    }

    private String expand(String text) {
        for (var entry : placeholders.entrySet()) {
            text = text.replace(entry.getKey(), entry.getValue());
        }
        return text;
    }

    private String serve(String flags, String variables) throws IOException {
        var environment =
                words(variables).map(word -> word.split("=", 2)).collect(toMap(pair -> pair[0], pair -> pair[1]));
        try (var program = new RunningProgram(words(flags).toList(), environment)) {
            program.awaitOutput("ready to serve client requests");
            return program.output();
        }
    }

    private Stream<String> words(String text) {
        return List.of(text.split("\\s+", -1)).stream()
                .filter(word -> !word.isEmpty())
                .map(this::expand);
    }

    /// The first set is for etcd 3.5, up to kubeadm 1.33; the second for etcd 3.6.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "--experimental-initial-corrupt-check=true --experimental-watch-progress-notify-interval=5s",
                "--feature-gates=InitialCorruptCheck=true --watch-progress-notify-interval=5s"
            })
    void startsWithKubeadmFlags(String releaseFlags) throws IOException {
        serve("""
                --name=cp1 --data-dir=$DATA --initial-cluster=cp1=$TLS --snapshot-count=10000
                --listen-client-urls=$TLS --advertise-client-urls=$TLS --listen-metrics-urls=$PLAIN
                --listen-peer-urls=$TLS --initial-advertise-peer-urls=$TLS
                --cert-file=$PEM --key-file=$KEY --trusted-ca-file=$CA --client-cert-auth=true
                --peer-cert-file=$PEM --peer-key-file=$KEY --peer-trusted-ca-file=$CA --peer-client-cert-auth=true
                """ + releaseFlags, "");
    }

    /// The archive for installers adds the release.
    @Test
    void startsWithKubesprayVariables() throws IOException {
        var log = serve("", """
                ETCD_NAME=etcd1 ETCD_DATA_DIR=$DATA ETCD_INITIAL_CLUSTER=etcd1=$TLS ETCD_INITIAL_CLUSTER_STATE=new
                ETCD_INITIAL_CLUSTER_TOKEN=k8s_etcd ETCD_LISTEN_CLIENT_URLS=$TLS ETCD_ADVERTISE_CLIENT_URLS=$TLS
                ETCD_LISTEN_PEER_URLS=$TLS ETCD_INITIAL_ADVERTISE_PEER_URLS=$TLS ETCD_METRICS=basic ETCD_PROXY=off
                ETCD_HEARTBEAT_INTERVAL=250 ETCD_ELECTION_TIMEOUT=5000 ETCD_AUTO_COMPACTION_RETENTION=8
                ETCD_SNAPSHOT_COUNT=100000 ETCD_QUOTA_BACKEND_BYTES=2147483648 ETCD_MAX_REQUEST_BYTES=1572864
                ETCD_LOG_LEVEL=info ETCD_MAX_SNAPSHOTS=5 ETCD_MAX_WALS=5 ETCD_ENABLE_V2=true
                ETCD_INITIAL_CLUSTER_RELEASE=3.5
                ETCD_CERT_FILE=$PEM ETCD_KEY_FILE=$KEY ETCD_TRUSTED_CA_FILE=$CA ETCD_CLIENT_CERT_AUTH=true
                ETCD_PEER_CERT_FILE=$PEM ETCD_PEER_KEY_FILE=$KEY ETCD_PEER_TRUSTED_CA_FILE=$CA
                ETCD_PEER_CLIENT_CERT_AUTH=True ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=True
                ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL=5s ETCDCTL_CERT=$PEM
                """);
        assertThat(log).doesNotContain("unrecognized");
    }

    @Test
    void startsWithK3sConfigFile() throws IOException {
        var file = Files.writeString(dir.resolve("config"), expand("""
                name: server-1a2b
                data-dir: $DATA
                initial-cluster: server-1a2b=$TLS
                initial-cluster-state: new
                listen-client-urls: $TLS
                listen-client-http-urls: $OTHER
                advertise-client-urls: $TLS
                listen-peer-urls: $TLS
                initial-advertise-peer-urls: $TLS
                listen-metrics-urls: $PLAIN
                client-transport-security: {cert-file: $PEM, key-file: $KEY, trusted-ca-file: $CA, client-cert-auth: true}
                peer-transport-security: {cert-file: $PEM, key-file: $KEY, trusted-ca-file: $CA, client-cert-auth: true}
                heartbeat-interval: 500
                election-timeout: 5000
                snapshot-count: 10000
                experimental-initial-corrupt-check: true
                experimental-watch-progress-notify-interval: 5000000000
                socket-options: {reuse-address: true, reuse-port: true}
                logger: zap
                log-outputs:
                - stderr
                """));
        assertThat(serve("--config-file=" + file, "")).startsWith("{").doesNotContain("unknown key");
    }

    /// The image passes its own variables, some of them empty, with etcd's prefix.
    @Test
    void startsWithBitnamiVariablesAndLogsNoPassword() throws IOException {
        var log = serve("", """
                ETCD_NAME=etcd-0 ETCD_DATA_DIR=$DATA ETCD_LOG_LEVEL=info ETCD_INITIAL_CLUSTER=etcd-0=$PLAIN
                ETCD_LISTEN_CLIENT_URLS=$PLAIN ETCD_ADVERTISE_CLIENT_URLS=$PLAIN,$OTHER ETCD_LISTEN_PEER_URLS=$PLAIN
                ETCD_INITIAL_ADVERTISE_PEER_URLS=$PLAIN ETCD_INITIAL_CLUSTER_TOKEN=etcd-cluster-k8s
                ETCD_AUTH_TOKEN=jwt,priv-key=$KEY,sign-method=ES256,ttl=10m ETCD_ROOT_PASSWORD=hunter2
                ETCD_AUTO_TLS=false ETCD_CLIENT_CERT_AUTH=false ETCD_PEER_AUTO_TLS=false ETCD_TRUSTED_CA_FILE=
                ETCD_ON_K8S=yes ETCD_START_FROM_SNAPSHOT=no ETCD_DISASTER_RECOVERY=no ETCD_CONF_FILE=etcd.yaml
                """);
        assertThat(log).doesNotContain("hunter2");
    }

    /// The unit sets a name and a directory; the URLs are from `/etc/default/etcd`.
    @Test
    void startsWithDebianDefaults() throws IOException {
        serve("", """
                DAEMON_ARGS= ETCD_NAME=host ETCD_DATA_DIR=$DATA ETCD_LISTEN_CLIENT_URLS=$PLAIN
                ETCD_ADVERTISE_CLIENT_URLS=$PLAIN ETCD_LISTEN_PEER_URLS=$PLAIN
                """);
    }
}
