package dev.cetera.lab.interop.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.Config;
import dev.cetera.embed.Cetera;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.tls.TestCa.SignedCertificate;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// From 3.4 on, `--peer-trusted-ca-file` alone makes peers verify each other as clients.
class PeerCertificateUpgradeTest {
    private static final CertificateSpec VALID_CERTIFICATE = CertificateSpec.of("member", "IP:127.0.0.1");

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void theUpgradeNeedsCertificatesThatAreValidForClientsAndTheDowngradeDoesNotOpenThePort() throws Exception {
        var ca = new TestCa(scope.directory(), "ca");
        var urls = List.of("https://127.0.0.1:" + freePort(), "https://127.0.0.1:" + freePort());
        var certificates = new ArrayList<SignedCertificate>();
        var members = new ArrayList<Cetera>();
        for (int i = 0; i < urls.size(); i++) {
            var memberCertificate = ca.sign("m" + i, VALID_CERTIFICATE.serverAuthOnly());
            certificates.add(memberCertificate);
            var clientUrl = "http://127.0.0.1:" + freePort();
            var config = Config.ofFlags(
                    "--name=m" + i,
                    "--initial-cluster-release=3.3",
                    "--data-dir=" + scope.directory().resolve("data" + i),
                    "--initial-cluster=m0=" + urls.get(0) + ",m1=" + urls.get(1),
                    "--listen-peer-urls=" + urls.get(i),
                    "--initial-advertise-peer-urls=" + urls.get(i),
                    "--listen-client-urls=" + clientUrl,
                    "--advertise-client-urls=" + clientUrl,
                    "--peer-cert-file=" + memberCertificate.certificate(),
                    "--peer-key-file=" + memberCertificate.key(),
                    "--peer-trusted-ca-file=" + ca.file());
            members.add(scope.closing(Cetera.start(config, cause -> System.err.println("a member stopped: " + cause))));
        }
        for (var member : members) {
            member.awaitServing(60_000);
        }
        var commands = new CommandLines(
                "http://127.0.0.1:"
                        + members.getFirst().clientAddresses().getFirst().getPort(),
                scope.directory());
        var upgrade = Line.of("--command-timeout=30s --dial-timeout=30s cluster upgrade 3.4");

        for (int i = 0; i < members.size(); i++) {
            var result = commands.ceteractl(upgrade);
            assertThat(result.code()).as("%s", result).isOne();
            assertThat(result.err())
                    .contains("nothing was changed")
                    .contains("member m" + i + " (" + certificates.get(i).certificate()
                            + ": x509: certificate specifies an incompatible key usage)");
            ca.sign("m" + i, VALID_CERTIFICATE);
        }

        assertThat(commands.ceteractl(upgrade).out()).endsWith("The cluster presents release 3.4.\n");

        var downgrade = commands.ceteractl(Line.of("--command-timeout=30s cluster downgrade 3.3"));
        assertThat(downgrade.code()).as("%s", downgrade).isOne();
        assertThat(downgrade.err())
                .contains("nothing was changed", "restart it with --peer-client-cert-auth")
                .contains("member m0 requires certificates by --peer-trusted-ca-file alone")
                .contains("member m1 requires certificates by --peer-trusted-ca-file alone");
    }

    private static int freePort() throws IOException {
        try (var socket = LoopbackPorts.reserve()) {
            return socket.getLocalPort();
        }
    }
}
