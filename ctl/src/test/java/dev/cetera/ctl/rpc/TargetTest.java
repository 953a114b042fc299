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
    private static final Duration SOON = Duration.ofSeconds(30);

    /// The first bytes of the HTTP/2 preface and of a TLS handshake.
    private static final int CLEARTEXT = 'P';

    private static final int TLS = 22;

    /// Returns the first byte that an endpoint receives when TLS is configured.
    ///
    /// @param connect returns what closes the connection
    @SuppressWarnings("NullAway") // it misses @Nullable on a nested type in a class file
    private static int first(String scheme, Function<Target, Runnable> connect) throws IOException {
        var encryption = new Target.Encryption(null, null, null, null, Target.TlsMode.UNLESS_HTTP, Target.Checks.ALL);
        try (var member = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            member.setSoTimeout((int) SOON.toMillis());
            var endpoint = scheme + "127.0.0.1:" + member.getLocalPort();
            var close = connect.apply(new Target(
                    List.of(endpoint),
                    SOON,
                    SOON,
                    SOON,
                    encryption,
                    null,
                    "",
                    new ClientConfig.Limits(1 << 20, 1 << 20)));
            try (var connection = member.accept()) {
                connection.setSoTimeout((int) SOON.toMillis());
                return connection.getInputStream().read();
            } finally {
                close.run();
            }
        }
    }

    @Test
    void httpIsCleartextThoughTlsIsWanted() throws IOException {
        List<Function<Target, Runnable>> ways = List.of(to -> Rpc.to(to)::close, to -> to.client()::close);
        for (var connect : ways) {
            assertThat(first("http://", connect)).isEqualTo(CLEARTEXT);
            assertThat(first("https://", connect)).isEqualTo(TLS);
            assertThat(first("", connect)).isEqualTo(TLS);
        }
    }
}
