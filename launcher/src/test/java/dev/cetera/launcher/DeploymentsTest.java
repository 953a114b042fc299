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
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Starts a member with the settings that common installers give etcd. Only addresses and paths differ.
final class DeploymentsTest {
    private static final String MUTUAL_TLS_FLAGS = """
            --name=m --data-dir=$DATA --initial-cluster=m=$TLS
            --listen-client-urls=$TLS --advertise-client-urls=$TLS
            --listen-peer-urls=$TLS --initial-advertise-peer-urls=$TLS
            --cert-file=$PEM --key-file=$KEY --trusted-ca-file=$CA --client-cert-auth=true
            --peer-cert-file=$PEM --peer-key-file=$KEY --peer-trusted-ca-file=$CA --peer-client-cert-auth=true
            """;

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
        serve(MUTUAL_TLS_FLAGS + "--snapshot-count=10000 --listen-metrics-urls=$PLAIN " + releaseFlags, "");
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            Talos    | --auto-tls=false --peer-auto-tls=false --tls-min-version=TLS1.3 --listen-client-http-urls=https://localhost:0
            k0s      | --tls-min-version=TLS1.2 --enable-pprof=false --cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
            Kamaji   | --listen-metrics-urls=$PLAIN --auto-compaction-mode=periodic --auto-compaction-retention=5m
            vcluster | --listen-metrics-urls=$PLAIN --initial-cluster-state=new --snapshot-count=10000
            """)
    void startsWithMutualTlsAndTheFlagsOf(String installer, String flags) throws IOException {
        assertThat(serve(MUTUAL_TLS_FLAGS + flags, "")).as(installer).doesNotContain("unrecognized");
    }

    @Test
    void startsWithEtcdOperatorFlagsAndVariables() throws IOException {
        serve("""
                --name=m --listen-client-urls=$PLAIN --advertise-client-urls=$PLAIN
                --listen-peer-urls=$PLAIN --initial-advertise-peer-urls=$PLAIN
                """, "ETCD_DATA_DIR=$DATA ETCD_INITIAL_CLUSTER=m=$PLAIN ETCD_INITIAL_CLUSTER_STATE=new");
    }

    @Test
    void startsWithAutobaseVariables() throws IOException {
        serve("", """
                ETCD_NAME=m ETCD_DATA_DIR=$DATA ETCD_INITIAL_CLUSTER=m=$TLS ETCD_INITIAL_CLUSTER_STATE=new
                ETCD_LISTEN_CLIENT_URLS=$TLS ETCD_ADVERTISE_CLIENT_URLS=$TLS ETCD_LISTEN_PEER_URLS=$TLS
                ETCD_INITIAL_ADVERTISE_PEER_URLS=$TLS ETCD_AUTO_COMPACTION_RETENTION=1 ETCD_TLS_MIN_VERSION=TLS1.2
                ETCD_CERT_FILE=$PEM ETCD_KEY_FILE=$KEY ETCD_TRUSTED_CA_FILE=$CA ETCD_CLIENT_CERT_AUTH=true
                ETCD_PEER_CERT_FILE=$PEM ETCD_PEER_KEY_FILE=$KEY ETCD_PEER_TRUSTED_CA_FILE=$CA
                ETCD_PEER_CLIENT_CERT_AUTH=true
                """);
    }

    /// It has CA files, and no `client-cert-auth`.
    @Test
    void startsWithPigstyConfigFile() throws IOException {
        serve(configFile("""
                client-transport-security: {cert-file: $PEM, key-file: $KEY, trusted-ca-file: $CA}
                peer-transport-security: {cert-file: $PEM, key-file: $KEY, trusted-ca-file: $CA}
                auto-compaction-mode: periodic
                auto-compaction-retention: "24h"
                logger: zap
                log-format: json
                """), "");
    }

    /// The image sets these variables also when it passes a file.
    @Test
    void startsWithBitnamiVariablesBesideAConfigFile() throws IOException {
        serve(
                configFile("""
                client-transport-security: {cert-file: $PEM, key-file: $KEY}
                peer-transport-security: {auto-tls: true}
                """),
                "ETCD_AUTO_TLS=false ETCD_CLIENT_CERT_AUTH=false ETCD_PEER_AUTO_TLS=false ETCD_TRUSTED_CA_FILE=");
    }

    /// Writes a file with `https` URLs and further keys, and returns its flag.
    private String configFile(String keys) throws IOException {
        return "--config-file=" + Files.writeString(dir.resolve("config"), expand("""
                name: m
                data-dir: $DATA
                initial-cluster: m=$TLS
                initial-cluster-state: new
                listen-client-urls: $TLS
                advertise-client-urls: $TLS
                listen-peer-urls: $TLS
                initial-advertise-peer-urls: $TLS
                """ + keys));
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

    /// RKE2 writes the same file.
    @Test
    void startsWithK3sConfigFile() throws IOException {
        var flag = configFile("""
                listen-client-http-urls: $OTHER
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
                """);
        assertThat(serve(flag, "")).startsWith("{").doesNotContain("unknown key");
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
