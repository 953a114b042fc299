package dev.cetera.ctl.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import dev.cetera.version.StartupResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class ConnectionDiagnosisTest {
    private static final Duration SOON = Duration.ofSeconds(30);
    private static final byte[] SETTINGS = {0, 0, 0, 4, 0, 0, 0, 0, 0};
    private static final byte[] BAD_REQUEST = "HTTP/1.0 400 Bad Request\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    private static Target.Encryption encryption(Target.TlsMode tlsMode) {
        return new Target.Encryption(null, null, null, null, tlsMode, Target.Checks.ALL);
    }

    /// Returns the diagnosis of a server that replies to any input with the given bytes.
    private static Optional<String> answering(byte[] answer, Target.TlsMode tlsMode) throws Exception {
        return answering(answer, "", tlsMode);
    }

    private static Optional<String> answering(byte[] answer, String scheme, Target.TlsMode tlsMode) throws Exception {
        try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var serving = Thread.ofVirtual().start(() -> {
                try (var connection = server.accept()) {
                    var _ = connection.getInputStream().read(new byte[1 << 16]);
                    connection.getOutputStream().write(answer);
                } catch (IOException e) {
                    throw new IllegalStateException(e);
                }
            });
            var endpoint = scheme + "127.0.0.1:" + server.getLocalPort();
            var told = ConnectionDiagnosis.of(endpoint, encryption(tlsMode));
            serving.join();
            return told.map(text -> text.replace(endpoint + ": ", ""));
        }
    }

    @Test
    void ofAMemberThatAnswersThereIsNothingToSay() throws Exception {
        assertThat(answering(SETTINGS, Target.TlsMode.FOR_HTTPS)).isEmpty();
        assertThat(answering(SETTINGS, "http://", Target.TlsMode.UNLESS_HTTP)).isEmpty();
    }

    /// A DNS lookup blocks like this while the name servers are down.
    @Test
    void whatTakesTooLongIsNotWaitedFor() {
        var answer = new Semaphore(0);
        Supplier<Optional<String>> lookup = () -> {
            answer.acquireUninterruptibly();
            return Optional.of("no such host");
        };
        try {
            assertTimeoutPreemptively(
                    SOON,
                    () -> assertThat(ConnectionDiagnosis.within(Duration.ofMillis(1), List.of(lookup)))
                            .isEmpty());
        } finally {
            answer.release();
        }
    }

    @Test
    void aPortThatWantsTlsIsToldFromOneThatDoesNot() throws Exception {
        assertThat(answering(BAD_REQUEST, Target.TlsMode.FOR_HTTPS))
                .contains("the server is not a member, or it requires TLS (https://, --cacert)");
        assertThat(answering(BAD_REQUEST, Target.TlsMode.UNLESS_HTTP))
                .contains("no TLS response (use http:// if the endpoint does not serve TLS)");
        assertThat(answering(new byte[0], Target.TlsMode.UNLESS_HTTP))
                .contains("no TLS response (use http:// if the endpoint does not serve TLS), or "
                        + StartupResponse.REASON);
    }

    @Test
    void aStartingMemberIsRecognized() throws Exception {
        assertThat(answering(new byte[0], Target.TlsMode.FOR_HTTPS).orElseThrow())
                .startsWith("the member is starting, or waits for a quorum; or the server is not a member");
    }
}
