package dev.cetera.proxy.grpc;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.config.CommandLine;
import dev.cetera.tls.TestAuthority;
import dev.cetera.tls.TestAuthority.Wish;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MemberConnectionsTest {
    @Test
    void aClientCertificateMustNotNameAUser(@TempDir Path directory) {
        var authority = new TestAuthority(directory, "authority");
        var root = authority.sign("root", Wish.of("root", "IP:127.0.0.1"));
        assertThatThrownBy(() -> open(root)).hasMessageStartingWith("cert has non empty Common Name (root)");
        var anonymous = authority.sign("anonymous", Wish.of("", "IP:127.0.0.1"));
        assertThatCode(() -> open(anonymous)).doesNotThrowAnyException();
    }

    private static void open(TestAuthority.Signed client) {
        var args = List.of("grpc-proxy", "start", "--cert=" + client.certificate(), "--key=" + client.key());
        var settings = ((CommandLine.Outcome.Proxy) CommandLine.read(args, Map.of())).settings();
        new MemberConnections(settings, List.of("127.0.0.1:1"), 1 << 20).close();
    }
}
