package dev.cetera.launcher;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.embed.NodeFactory;
import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.tls.TestNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.logging.LogManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// `--check-config`, and what a start logs of its settings. In each test another socket has the member's port.
final class CheckConfigTest {
    private static final String ACCEPTED = "The member accepts these settings.\n";

    @TempDir
    private Path files;

    @TempDir
    private Path untouched;

    private ServerSocket occupied;
    private String url;

    private record Result(int code, String out, String err) {}

    @BeforeEach
    void occupyThePort() throws IOException {
        occupied = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        url = "https://127.0.0.1:" + occupied.getLocalPort();
    }

    @AfterEach
    void restore() throws IOException {
        occupied.close();
        LogManager.getLogManager().readConfiguration();
    }

    private static Result run(List<String> args, Map<String, String> environment) {
        var out = new ByteArrayOutputStream();
        var err = new ByteArrayOutputStream();
        NodeFactory factory = (_, _, _, _) -> {
            throw new IOException("a member was opened");
        };
        int code = new Main(factory, new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8))
                .run(args, environment);
        return new Result(code, out.toString(UTF_8), err.toString(UTF_8));
    }

    private List<String> flags(String words) {
        var ca = new TestCa(files, "ca");
        var own = ca.sign("own", CertificateSpec.of("own", "IP:127.0.0.1"));
        var flags = new ArrayList<>(List.of(
                "--data-dir=" + untouched.resolve("data"),
                "--listen-client-urls=" + url,
                "--advertise-client-urls=" + url,
                "--listen-peer-urls=http://127.0.0.1:" + LoopbackPorts.freePort()));
        flags.addAll(List.of(words.replace("FILES", "--cert-file=" + own.certificate() + " --key-file=" + own.key())
                .replace("CA", ca.file().toString())
                .replace("LOG", untouched.resolve("log").toString())
                .split(" ", -1)));
        return flags;
    }

    @ParameterizedTest
    @CsvSource({
        "FILES --trusted-ca-file=CA --client-cert-auth",
        "--auto-tls --peer-auto-tls --logger=zap --log-outputs=LOG",
        "FILES --force-new-cluster"
    })
    void acceptedSettingsLeaveNoTrace(String words) {
        var result = run(flags(words + " --check-config"), Map.of());
        assertThat(result).isEqualTo(new Result(0, ACCEPTED, ""));
        assertThat(untouched).isEmptyDirectory();
    }

    @ParameterizedTest
    @CsvSource({
        "FILES --client-cert-auth, --client-cert-auth has no CA file",
        "--auto-tls --trusted-ca-file=CA --client-cert-auth, --auto-tls verifies no certificate",
        "FILES --client-cert-allowed-hostname=a, no CA file is set"
    })
    void aStartIsRefusedAsTheCheckIsBeforeItListensOrWrites(String words, String message) {
        for (var args : List.of(flags(words), flags(words + " --check-config"))) {
            var result = run(args, Map.of());
            assertThat(result.code()).isEqualTo(1);
            assertThat(result.out()).isEmpty();
            assertThat(result.err()).contains(message).doesNotContain("address already in use");
            assertThat(untouched).isEmptyDirectory();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "--name=a, must be provided for client url",
        "FILES --trusted-ca-file=/no/such, no such file",
        "FILES --trusted-ca-file=CA --client-crl-file=/no/such, would reject every certificate",
        "FILES --auth-token=bogus, bogus",
        "FILES --tls-min-version=TLS1.1, unexpected TLS version",
        "--cluster-ca=/no/such, /no/such",
        "FILES --cluster-ca=CA, cannot be used with --cert-file"
    })
    void unusableSettingsFailTheCheck(String words, String message) {
        var result = run(flags(words + " --check-config"), Map.of());
        assertThat(result.code()).isEqualTo(1);
        assertThat(result.err()).contains(message);
        assertThat(untouched).isEmptyDirectory();
    }

    @ParameterizedTest
    @CsvSource({"FILES --trusted-ca-file=CA, --client-crl-file", "FILES, --peer-crl-file"})
    void aDamagedCrlFailsAStartAndTheCheck(String words, String flag) throws IOException {
        var list = TestNode.root("ca", 1).crl().text();
        var crl = Files.writeString(files.resolve("crl"), list + list.substring(0, 100));
        for (var args : List.of(flags(words), flags(words + " --check-config"))) {
            args.add(flag + "=" + crl);
            var result = run(args, Map.of());
            assertThat(result.code()).isEqualTo(1);
            assertThat(result.err())
                    .contains(crl + ": malformed", "line " + (list.lines().count() + 1));
        }
    }

    @Test
    void theFlagAppliesBesideAFileAndHasNeitherKeyNorVariable() throws IOException {
        var file = Files.writeString(files.resolve("member.yml"), "data-dir: " + untouched + "\n");
        var args = List.of("--config-file=" + file, "--check-config");
        assertThat(run(args, Map.of())).isEqualTo(new Result(0, ACCEPTED, ""));
        assertThat(run(List.of("--check-config"), Map.of("ETCD_CONFIG_FILE", file.toString()))
                        .out())
                .isEqualTo(ACCEPTED);
        assertThat(run(args, Map.of("ETCD_CLIENT_CERT_AUTH", "true")).code()).isEqualTo(1);
        assertThat(untouched).isEmptyDirectory();

        assertThat(run(flags("FILES"), Map.of("ETCD_CHECK_CONFIG", "true")).err())
                .contains("address already in use");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ETCD_ROOT_PASS | sesame | variable ETCD_ROOT_PASS",
                "ETCD_USER | root:sesame | variable ETCD_USER",
                "ETCD_DISCOVERY_PASSWORD | sesame | ETCD_DISCOVERY_PASSWORD=[hidden]",
                "ETCD_DISCOVERY_USER | root:sesame | ETCD_DISCOVERY_USER=[hidden]",
                "ETCD_INITIAL_CLUSTER_TOKEN | sesame | ETCD_INITIAL_CLUSTER_TOKEN=[hidden]",
                "ETCD_DISCOVERY_PROXY | http://u:sesame@127.0.0.1:1 | http://u:[hidden]@127.0.0.1:1",
                "ETCD_DISCOVERY_PROXY | http://u:a/b@sesame@127.0.0.1:1 | http://u:[hidden]@127.0.0.1:1",
                "ETCD_DISCOVERY_PROXY | u:sesame@127.0.0.1:1 | ETCD_DISCOVERY_PROXY=[hidden]",
                "ETCD_JOIN | http://a:1,http://u:sesame@b:1 | http://a:1,http://u:[hidden]@b:1",
                "ETCD_PEER_KEY_FILE | -----BEGIN EC PRIVATE KEY-----sesame-----END EC PRIVATE KEY----- | [hidden]",
                "ETCD_NAME | a@b | ETCD_NAME=a@b"
            })
    void theLogShowsNoSecretOfAVariable(String variable, String value, String shown) {
        var result = run(flags("FILES"), Map.of(variable, value));
        assertThat(result.err()).contains(shown).doesNotContain("sesame");
    }

    @Test
    void theLogShowsNoDiscoveryToken() {
        var result = run(List.of("--election-timeout=0"), Map.of("ETCD_DISCOVERY", "http://127.0.0.1:1/sesame"));
        assertThat(result.err()).contains("ETCD_DISCOVERY=[hidden]").doesNotContain("sesame");
    }

    @Test
    void aUsageErrorShowsNoPassword() {
        assertThat(run(List.of("--join=http://u:sesame@a:1"), Map.of()).err())
                .contains("http://u:[hidden]@a:1")
                .doesNotContain("sesame");
    }

    @ParameterizedTest
    @CsvSource({
        "data-dir, true",
        "data-dir, false",
        "wal-dir, false",
        "audit-log-path, false",
        "log-outputs, false",
        "log-outputs, true"
    })
    void pathWithQuotesIsNotCreated(String flag, boolean checkOnly) {
        var args = flags("FILES --check-config=" + checkOnly);
        args.add("--" + flag + "=" + untouched.resolve("\"path\""));

        var result = run(args, Map.of());

        assertThat(result.code()).isEqualTo(1);
        assertThat(result.err()).contains("--" + flag, " has quotes");
        assertThat(untouched).isEmptyDirectory();
    }

    @Test
    void logOutputsMayHaveSpacesAfterCommas() {
        var args = flags("FILES --check-config");
        args.add("--log-outputs=stderr, stdout");

        assertThat(run(args, Map.of()).code()).isZero();
    }

    @Test
    void aDefaultDirectoryWithQuotesIsBlamedOnTheName() {
        var result = run(List.of("--check-config", "--name=\"a\""), Map.of());

        assertThat(result.err()).contains("--name", " has quotes").doesNotContain("--data-dir \"");
    }

    @Test
    void memberInADirectoryWithACarriageReturnIsAccepted() throws IOException {
        var dataDir = files.resolve("data\r");
        Files.createFile(Files.createDirectories(dataDir.resolve("member/snap")).resolve("db"));
        var args = flags("FILES --check-config");
        args.add("--data-dir=" + dataDir);

        assertThat(run(args, Map.of()).out()).isEqualTo(ACCEPTED);
    }

    @Test
    void damagedBlockOfACaBundleIsLogged() throws IOException {
        var bundle = Files.writeString(files.resolve("bundle.pem"), "\n-----BEGIN CERTIFICATE-----\nAQ\n");
        Files.writeString(bundle, Files.readString(new TestCa(files, "other").file()), StandardOpenOption.APPEND);
        var args = flags("FILES --check-config --client-cert-auth");
        args.add("--trusted-ca-file=" + bundle);

        var result = run(args, Map.of());

        assertThat(result.out()).isEqualTo(ACCEPTED);
        assertThat(result.err()).contains("skipped the PEM block in line 2 of " + bundle);
    }
}
