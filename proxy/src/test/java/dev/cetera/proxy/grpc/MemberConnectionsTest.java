package dev.cetera.proxy.grpc;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.config.CommandLine;
import dev.cetera.heap.HeapPool;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MemberConnectionsTest {
    @Test
    void clientCertificateWithCommonNameIsRejected(@TempDir Path directory) {
        var ca = new TestCa(directory, "authority");
        var root = ca.sign("root", CertificateSpec.of("root", "IP:127.0.0.1"));
        assertThatThrownBy(() -> open(root)).hasMessageStartingWith("cert has non empty Common Name (root)");
        var anonymous = ca.sign("anonymous", CertificateSpec.of("", "IP:127.0.0.1"));
        assertThatCode(() -> open(anonymous)).doesNotThrowAnyException();
    }

    private static void open(TestCa.SignedCertificate client) {
        var args = List.of("grpc-proxy", "start", "--cert=" + client.certificate(), "--key=" + client.key());
        var settings = ((CommandLine.Outcome.Proxy) CommandLine.read(args, Map.of())).settings();
        new MemberConnections(settings, List.of("127.0.0.1:1"), 1 << 20, new HeapPool(0)).close();
    }
}
