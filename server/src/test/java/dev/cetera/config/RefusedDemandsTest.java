package dev.cetera.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.CommandLine.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Which demands for certificates a member refuses, and which settings near them it must go on accepting.
final class RefusedDemandsTest {
    /// A member with TLS on both ports, which asks for no certificate. Its last section is that of the clients.
    private static final String OPEN_FILE = """
            listen-client-urls: https://127.0.0.1:2379
            listen-peer-urls: https://127.0.0.1:2380
            peer-transport-security:
              cert-file: c
              key-file: k
            client-transport-security:
              cert-file: c
              key-file: k
            """;

    private static final String HTTPS = "--listen-client-urls=https://10.0.0.1:1 --cert-file=c --key-file=k ";

    @TempDir
    private Path dir;

    /// Reads words that are flags, or variables as `NAME=VALUE`.
    private static Outcome read(@Nullable String words, String... moreArgs) {
        var args = new ArrayList<>(List.of("--advertise-client-urls=http://a:1"));
        var environment = new HashMap<String, String>();
        for (var word : words == null ? new String[0] : words.split(" +", -1)) {
            if (word.startsWith("-")) {
                args.add(word);
            } else {
                environment.put(word.split("=", 2)[0], word.split("=", 2)[1]);
            }
        }
        args.addAll(List.of(moreArgs));
        return CommandLine.read(args, environment);
    }

    /// Reads a file in which `~` stands for a line break.
    private Outcome readFile(String text, @Nullable String words) throws IOException {
        var file = Files.writeString(dir.resolve("member.yml"), text.replace('~', '\n') + "\n");
        return read(words, "--config-file=" + file);
    }

    private static String refusal(Outcome outcome) {
        assertThat(outcome).isInstanceOf(Outcome.InvalidConfig.class);
        return ((Outcome.InvalidConfig) outcome).message();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--peer-cert-file=c --peer-key-file=k --peer-trusted-ca-file=a --peer-client-cert-auth",
                "--peer-auto-tls --peer-client-cert-auth --peer-cert-allowed-cn=a",
                "--cert-file=c --key-file=k --trusted-ca-file=a",
                HTTPS + "--trusted-ca-file=a",
                HTTPS + "--ca-file=a --client-cert-auth",
                HTTPS + "--auto-tls --trusted-ca-file=a --client-cert-auth",
                HTTPS + "--trusted-ca-file=a --client-cert-auth --listen-metrics-urls=http://0.0.0.0:2",
                HTTPS + "--trusted-ca-file=a --client-cert-auth --listen-client-urls=https://[::]:1,http://[::]:2",
                HTTPS + "--trusted-ca-file=a --client-cert-auth --listen-client-urls=https://[::]:1,unix://s:0",
                "--cert-file=c --key-file=k --ca-file=a --client-cert-auth --listen-metrics-urls=https://[::]:2",
                "--cert-file=c --key-file=k --ca-file=a --client-cert-auth --listen-client-http-urls=https://[::]:2",
                "--cluster-ca=f --client-cert-auth --client-cert-allowed-cn=a",
                "--cluster-ca=f --listen-client-urls=http://[::]:1,https://[::]:1 --listen-peer-urls=http://[::]:2",
                "--proxy=on --listen-client-urls=http://[::]:1 --cert-file=c --key-file=k --trusted-ca-file=a",
                "--proxy=on --cert-file=c --key-file=k --trusted-ca-file=a --client-cert-auth",
                "--client-cert-auth=false ETCD_CLIENT_CERT_AUTH=true",
                HTTPS + "ETCD_CAFILE=a ETCD_CACERT=a ETCD_CLIENT_CERT=c ETCD_CLIENT_CERT_PATH=c ETCD_CLIENTCERTAUTH=0"
            })
    void settingsThatDropNoDemandAreAccepted(String words) {
        assertThat(read(words)).isInstanceOf(Outcome.Run.class);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ETCD_CLIENT_CERT_AUTH=true | --client-cert-auth would be ignored, because no client URL has TLS",
                "--proxy=on --listen-client-urls=http://0.0.0.0:1 --client-cert-auth | no client URL has TLS",
                "--cluster-ca=f --listen-client-urls=http://[::]:1 --client-cert-auth | --advertise-client-urls. To",
                "--auto-tls --listen-metrics-urls=https://[::]:1 --trusted-ca-file=a | --auto-tls verifies no",
                "ETCD_CLIENT_CERT_AUHT=true | \"ETCD_CLIENT_CERT_AUHT\" would be ignored, because no flag has",
                HTTPS + "--client-cert-auth SSL_CERT_FILE=/dev/null | to their bundle, /dev/null"
            })
    void aDroppedDemandIsRefused(String words, String message) {
        assertThat(refusal(read(words))).contains(message);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            ignoreLeadingAndTrailingWhitespace = false,
            value = {
                "client-cert-auth: true||\"client-cert-auth\"|client-transport-security.client-cert-auth",
                "trusted-ca-file: a||\"trusted-ca-file\"|client-transport-security.trusted-ca-file",
                "peer-client-cert-auth: yes||\"peer-client-cert-auth\"|peer-transport-security.client-cert-auth",
                "  client_cert_auth: true||.client_cert_auth\"|client-transport-security.client-cert-auth",
                "  clientCertAuth: \"true\"||.clientCertAuth\"|client-transport-security.client-cert-auth",
                "  client-cert-auht: true||.client-cert-auht\"|client-transport-security.client-cert-auth",
                "  client-cert-authentication: on||-authentication\"|client-transport-security.client-cert-auth",
                "  trust-ca-file: a||.trust-ca-file\"|client-transport-security.trusted-ca-file",
                "  trusted-ca-file: a~  crl-file: r||.crl-file\"|client-crl-file",
                "  trusted-ca-file: a~  allowed_cn: [a]||.allowed_cn\"|client-transport-security.allowed-cn",
                "  client-cert-auth: true~client-transport-security:||repeated|client-cert-auth",
                "---~client-transport-security: {client-cert-auth: true}||misplaced|client-cert-auth",
                "peer_transport_security: {client-cert-auth: true}||peer_|peer-transport-security.client-cert-auth",
                "cluster_ca: f||\"cluster_ca\"|cluster-ca",
                "#|--client-cert-auth --trusted-ca-file=a|--client-cert-auth and --trusted-ca-file|.trusted-ca-file",
                "#|ETCD_CLIENT_CERT_AUTH=true|ETCD_CLIENT_CERT_AUTH|client-transport-security.client-cert-auth",
                "#|ETCD_PEER_TRUSTED_CA_FILE=a|ETCD_PEER_TRUSTED_CA_FILE|peer-transport-security.trusted-ca-file",
                "#|--cluster-ca=f|--cluster-ca|cluster-ca",
                "  trusted-ca-file: a|--client-crl-file=r|--client-crl-file|client-crl-file",
                "  trusted-ca-file: a|--client-cert-allowed-hostname=h|--client-cert-allowed|.allowed-hostname",
                "  trusted-ca-file: a|--client-cert-auth --initial-cluster-release=3.3|--client-cert-auth|-cert-auth",
                "  client-cert-auth: true||security.client-cert-auth has no CA file|security.trusted-ca-file"
            })
    void anIgnoredDemandIsRefusedWithTheKeyToSet(String lines, @Nullable String words, String named, String key)
            throws IOException {
        var sentences = refusal(readFile(OPEN_FILE + lines, words)).split("\\. To ", -1);
        assertThat(sentences).hasSize(3);
        assertThat(sentences[0]).contains(named);
        assertThat(sentences[1]).contains(key);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            ignoreLeadingAndTrailingWhitespace = false,
            value = {
                "#|ETCD_CLIENT_CERT_AUTH=false ETCD_TRUSTED_CA_FILE= ETCD_AUTO_TLS=false ETCD_CERT_FILE=c",
                "#|--client-cert-auth=false ETCD_CLIENT_CERT_AUTH=true",
                "client-cert-auth: false~trusted-ca-file:~ca-file: ''~cert-file: c~colour: true|",
                "  client-cert-auth: false~  trusted-ca-file: a~  auto-tls: false~  allowed-cn:|",
                "  client-cert-file: c~  client-key-file: k|",
                "  client-cert-auth: true~  trusted-ca-file: a|--client-cert-auth ETCD_TRUSTED_CA_FILE=b",
                "peer-transport-security: {cert-file: c, key-file: k, trusted-ca-file: a, peer-client-cert-auth: true}|",
                "backup: {ca-file: a}|",
                "x: &x {cert-file: c, key-file: k, ca-file: a, client-cert-auth: true}~peer-transport-security: *x|",
                "---~*missing|"
            })
    void whatAFileHasOrNeedsNotIsAccepted(String lines, @Nullable String words) throws IOException {
        assertThat(readFile(OPEN_FILE + lines, words)).isInstanceOf(Outcome.Run.class);
    }

    @Test
    void aDemandThatEtcd33DoesNotEnforceCausesAWarning() {
        var flags = HTTPS + "--data-dir=d --trusted-ca-file=a --client-crl-file=r";
        assertThat(((Outcome.Run) read(flags)).notes())
                .extracting(Note::text)
                .containsExactly("with --client-crl-file, every client needs a certificate, unlike in etcd 3.3;"
                        + " set --client-cert-auth to confirm that, or remove --client-crl-file");
        assertThat(((Outcome.Run) read(flags, "--client-cert-auth")).notes()).isEmpty();
    }

    @Test
    void theRemedyForAPortWithoutTlsNamesIt() throws IOException {
        assertThat(refusal(readFile("name: a", "ETCD_PEER_CLIENT_CERT_AUTH=true")))
                .contains("set peer-transport-security.client-cert-auth, and use https in the peer URLs. To keep");
    }

    @Test
    void aCaFileMeetsAnIgnoredDemandOnlyWithATlsListener() throws IOException {
        var file = "client-transport-security: {trusted-ca-file: a}";
        assertThat(refusal(readFile(file, "--client-cert-auth"))).startsWith("--client-cert-auth would be ignored");
        assertThat(readFile("name: a", "ETCD_CA_FILE=a")).isInstanceOf(Outcome.Run.class);
    }

    @Test
    void whatAFileReplacesIsNamedWithoutItsValue() throws IOException {
        var run = (Outcome.Run) readFile("name: a", "ETCD_JOIN_PASSWORD=sesame --initial-cluster-release=3.5");
        assertThat(run.notes().get(1).text())
                .endsWith("replaces all flags and variables, ignoring --advertise-client-urls, ETCD_JOIN_PASSWORD");
    }
}
