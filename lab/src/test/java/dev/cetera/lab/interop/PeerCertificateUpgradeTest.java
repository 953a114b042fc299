package dev.cetera.lab.interop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.Config;
import dev.cetera.embed.Cetera;
import dev.cetera.lab.cluster.Ports;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.testkit.Evidence;
import dev.cetera.tls.TestAuthority;
import dev.cetera.tls.TestAuthority.Signed;
import dev.cetera.tls.TestAuthority.Wish;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// From 3.4 on, `--peer-trusted-ca-file` alone makes peers verify each other as clients.
class PeerCertificateUpgradeTest {
    private static final Wish FIT = Wish.of("member", "IP:127.0.0.1");

    @RegisterExtension
    final Evidence evidence = new Evidence();

    @Test
    void theUpgradeIsRefusedUntilEveryPeerCertificateIsValidForClients() throws Exception {
        var authority = new TestAuthority(evidence.directory(), "ca");
        var urls = List.of("https://127.0.0.1:" + freePort(), "https://127.0.0.1:" + freePort());
        var certificates = new ArrayList<Signed>();
        var members = new ArrayList<Cetera>();
        for (int i = 0; i < urls.size(); i++) {
            var signed = authority.sign("m" + i, FIT.forServersAlone());
            certificates.add(signed);
            var clientUrl = "http://127.0.0.1:" + freePort();
            var config = Config.ofFlags(
                    "--name=m" + i,
                    "--data-dir=" + evidence.directory().resolve("data" + i),
                    "--initial-cluster=m0=" + urls.get(0) + ",m1=" + urls.get(1),
                    "--listen-peer-urls=" + urls.get(i),
                    "--initial-advertise-peer-urls=" + urls.get(i),
                    "--listen-client-urls=" + clientUrl,
                    "--advertise-client-urls=" + clientUrl,
                    "--peer-cert-file=" + signed.certificate(),
                    "--peer-key-file=" + signed.key(),
                    "--peer-trusted-ca-file=" + authority.file());
            members.add(evidence.closing(Cetera.start(config, why -> System.err.println("a member stopped: " + why))));
        }
        for (var member : members) {
            member.awaitServing(60_000);
        }
        var commands = new CommandLines(
                "http://127.0.0.1:"
                        + members.getFirst().clientAddresses().getFirst().getPort(),
                evidence.directory());
        var upgrade = Line.of("--command-timeout=30s --dial-timeout=30s cluster upgrade 3.4");

        for (int i = 0; i < members.size(); i++) {
            var refused = commands.ceteractl(upgrade);
            assertThat(refused.code()).as("%s", refused).isOne();
            assertThat(refused.err())
                    .contains("nothing was changed")
                    .contains("member m" + i + " (" + certificates.get(i).certificate()
                            + ": x509: certificate specifies an incompatible key usage)");
            authority.sign("m" + i, FIT);
        }

        assertThat(commands.ceteractl(upgrade).out()).endsWith("The cluster presents release 3.4.\n");
    }

    private static int freePort() throws IOException {
        try (var free = Ports.hold()) {
            return free.getLocalPort();
        }
    }
}
