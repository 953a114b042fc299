package dev.cetera.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// At release 3.3, a CA file alone requires no certificate.
final class UnenforcedCaWarningTest {
    @ParameterizedTest
    @CsvSource({
        "--initial-cluster-release=3.3, true, true",
        "--client-cert-auth, false, true",
        "--peer-client-cert-auth, true, false",
        "--initial-cluster-release=3.4, false, false"
    })
    void eachListenerThatAdmitsEveryoneIsReported(String flag, boolean clients, boolean peers, @TempDir Path directory)
            throws IOException {
        var ca = new TestCa(directory, "ca");
        var member = ca.sign("member", CertificateSpec.of("member", "IP:127.0.0.1"));
        var peerUrl = "https://127.0.0.1:" + LoopbackPorts.freePort();
        var flags = new ArrayList<>(List.of(
                "--initial-cluster-release=3.3",
                flag,
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=https://127.0.0.1:0",
                "--advertise-client-urls=https://127.0.0.1:0",
                "--listen-peer-urls=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl,
                "--initial-cluster=default=" + peerUrl,
                "--heartbeat-interval=10",
                "--election-timeout=100"));
        for (var prefix : List.of("--", "--peer-")) {
            flags.add(prefix + "cert-file=" + member.certificate());
            flags.add(prefix + "key-file=" + member.key());
            flags.add(prefix + "trusted-ca-file=" + ca.file());
        }

        try (var program = new RunningProgram(flags, Map.of())) {
            program.awaitOutput("ready to serve client requests");

            assertThat(program.output().contains("every client is admitted; set --client-cert-auth"))
                    .isEqualTo(clients);
            assertThat(program.output().contains("every peer is admitted; set --peer-client-cert-auth"))
                    .isEqualTo(peers);
        }
    }
}
