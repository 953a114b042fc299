package dev.cetera.lab.interop.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.endpoint.TlsContexts;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestNode;
import dev.cetera.x509.Pem;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// A client that etcd refuses for a CRL is refused by Cetera too, unless the list's issuer shows that it means another
/// certificate.
@Tag("interop")
class CrlInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    private final TestNode root = TestNode.root("root", 1);
    private final TestNode sub = root.ca("sub", 1000);
    private final TestNode bob = sub.leaf("bob", 1000);
    private final TestNode alice = sub.leaf("alice", 1001);
    private int port;

    @ParameterizedTest
    @Variants(
            eachChange = {"cetera", "etcd-3.7"},
            daily = {"etcd-3.4", "etcd-3.5", "etcd-3.6"})
    void aListRefusesTheCallersThatItMayMean(String name) throws Exception {
        start(name);
        var unknown = TestNode.root("unknown", 1);
        var formerKey = root.ca("sub", 999);

        assertThat(isAdmitted(sub.crl(), alice, sub)).isTrue();
        assertThat(isAdmitted(sub.crl(alice), alice, sub)).isFalse();
        assertThat(isAdmitted(root.crl(sub), alice, sub)).isFalse();
        assertThat(isAdmitted(unknown.crl(alice), alice, sub)).isFalse();
        assertThat(isAdmitted(unknown.crl(sub), alice, sub)).isFalse();
        assertThat(isAdmitted(formerKey.crl(alice), alice, sub)).isFalse();
        assertThat(isAdmitted(root.crl(root), alice, sub, root)).isFalse();
        assertThat(isAdmitted(root.crl(root), alice, sub)).isTrue();
        assertThat(isAdmitted(sub.crl(bob), bob, sub)).isFalse();

        boolean isCetera = name.equals("cetera");
        assertThat(isAdmitted(sub.crl(bob), alice, sub)).isEqualTo(isCetera);
        assertThat(isAdmitted(root.crl(alice), alice, sub)).isEqualTo(isCetera);
    }

    private Path file(String name) {
        return scope.directory().resolve(name);
    }

    private void start(String name) throws Exception {
        var member = scope.closing(Member.create(scope.directory(), "m1"));
        var spare = scope.closing(Member.create(scope.directory(), "spare"));
        port = spare.advertisedClientPort();
        spare.releasePorts();
        var own = root.leaf("member", 2);
        member.start(
                Program.underTest(name),
                "--listen-client-urls=" + member.endpoint() + ",https://127.0.0.1:" + port,
                "--cert-file=" + TestNode.write(file("member.pem"), List.of(own)),
                "--key-file=" + own.writeKey(file("member.key")),
                "--client-cert-auth",
                "--trusted-ca-file=" + TestNode.write(file("ca.pem"), List.of(root)),
                "--client-crl-file=" + Files.write(file("crl"), sub.crl().der()));
    }

    private boolean isAdmitted(Pem list, TestNode... sent) throws Exception {
        Files.move(Files.write(file("next"), list.der()), file("crl"), StandardCopyOption.REPLACE_EXISTING);
        var context = TlsContexts.context(
                file("ca.pem"),
                TestNode.write(file("sent.pem"), List.of(sent)),
                sent[0].writeKey(file("sent.key")),
                TlsContexts.Checks.ALL);
        try (var socket = context.getSocketFactory().createSocket("127.0.0.1", port)) {
            socket.setSoTimeout(30_000);
            return respondsToVersion(socket);
        }
    }

    private static boolean respondsToVersion(Socket socket) throws IOException {
        try {
            socket.getOutputStream().write("GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(US_ASCII));
            return new String(socket.getInputStream().readNBytes(12), US_ASCII).equals("HTTP/1.1 200");
        } catch (SSLException | SocketException _) {
            return false;
        }
    }
}
