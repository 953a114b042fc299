package dev.cetera.ctl.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.ClientConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/// The choice between TLS and cleartext for an endpoint.
class TargetTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /// The first bytes of the HTTP/2 preface and of a TLS handshake.
    private static final int CLEARTEXT = 'P';

    private static final int TLS = 22;

    /// Returns the first byte that an endpoint receives when TLS is configured.
    ///
    /// @param connect returns what closes the connection
    @SuppressWarnings("NullAway") // it misses @Nullable on a nested type in a class file
    private static int firstByteSent(String scheme, Function<Target, Runnable> connect) throws IOException {
        var encryption = new Target.TlsSettings(
                null, null, null, null, Target.TlsMode.UNLESS_HTTP, Target.CertVerification.ALL, null);
        try (var member = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            member.setSoTimeout((int) TIMEOUT.toMillis());
            var endpoint = scheme + "127.0.0.1:" + member.getLocalPort();
            var close = connect.apply(new Target(
                    List.of(endpoint),
                    TIMEOUT,
                    TIMEOUT,
                    TIMEOUT,
                    encryption,
                    null,
                    "",
                    new ClientConfig.Limits(1 << 20, 1 << 20)));
            try (var connection = member.accept()) {
                connection.setSoTimeout((int) TIMEOUT.toMillis());
                return connection.getInputStream().read();
            } finally {
                close.run();
            }
        }
    }

    @Test
    void httpSchemeUsesCleartextEvenIfTlsIsConfigured() throws IOException {
        List<Function<Target, Runnable>> connectors =
                List.of(target -> Rpc.connect(target)::close, target -> target.client()::close);
        for (var connect : connectors) {
            assertThat(firstByteSent("http://", connect)).isEqualTo(CLEARTEXT);
            assertThat(firstByteSent("https://", connect)).isEqualTo(TLS);
            assertThat(firstByteSent("", connect)).isEqualTo(TLS);
        }
    }
}
