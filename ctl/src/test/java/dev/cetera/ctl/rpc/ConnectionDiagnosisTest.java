package dev.cetera.ctl.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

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
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final byte[] SETTINGS = {0, 0, 0, 4, 0, 0, 0, 0, 0};
    private static final byte[] BAD_REQUEST = "HTTP/1.0 400 Bad Request\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    private static Target.TlsSettings encryption(Target.TlsMode tlsMode) {
        return new Target.TlsSettings(null, null, null, null, tlsMode, Target.CertVerification.ALL, null);
    }

    /// Returns the diagnosis of a server that replies to any input with the given bytes.
    private static Optional<String> diagnoseServerReplying(byte[] response, Target.TlsMode tlsMode) throws Exception {
        return diagnoseServerReplying(response, "", tlsMode);
    }

    private static Optional<String> diagnoseServerReplying(byte[] response, String scheme, Target.TlsMode tlsMode)
            throws Exception {
        try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var serverThread = Thread.ofVirtual().start(() -> {
                try (var connection = server.accept()) {
                    var _ = connection.getInputStream().read(new byte[1 << 16]);
                    connection.getOutputStream().write(response);
                } catch (IOException e) {
                    throw new IllegalStateException(e);
                }
            });
            var endpoint = scheme + "127.0.0.1:" + server.getLocalPort();
            var diagnosis = ConnectionDiagnosis.of(endpoint, encryption(tlsMode));
            serverThread.join();
            return diagnosis.map(text -> text.replace(endpoint + ": ", ""));
        }
    }

    @Test
    void respondingMemberGetsNoDiagnosis() throws Exception {
        assertThat(diagnoseServerReplying(SETTINGS, Target.TlsMode.FOR_HTTPS)).isEmpty();
        assertThat(diagnoseServerReplying(SETTINGS, "http://", Target.TlsMode.UNLESS_HTTP))
                .isEmpty();
    }

    /// A DNS lookup blocks like this while the name servers are down.
    @Test
    void slowDiagnosisIsAbandonedAtTheTimeout() {
        var lookupGate = new Semaphore(0);
        Supplier<Optional<String>> lookup = () -> {
            lookupGate.acquireUninterruptibly();
            return Optional.of("no such host");
        };
        try {
            assertTimeoutPreemptively(
                    TIMEOUT,
                    () -> assertThat(ConnectionDiagnosis.runAll(Duration.ofMillis(1), List.of(lookup)))
                            .isEmpty());
        } finally {
            lookupGate.release();
        }
    }

    @Test
    void tlsMismatchIsDiagnosedInBothDirections() throws Exception {
        assertThat(diagnoseServerReplying(BAD_REQUEST, Target.TlsMode.FOR_HTTPS))
                .contains("the server is not a member, or it requires TLS (https://, --cacert)");
        assertThat(diagnoseServerReplying(BAD_REQUEST, Target.TlsMode.UNLESS_HTTP))
                .contains("no TLS response (use http:// if the endpoint does not serve TLS)");
        assertThat(diagnoseServerReplying(new byte[0], Target.TlsMode.UNLESS_HTTP))
                .contains("no TLS response (use http:// if the endpoint does not serve TLS), or "
                        + ConnectionDiagnosis.STARTING);
    }

    @Test
    void onlyAResponseShowsAFailureOfTls() throws Exception {
        var response =
                diagnoseServerReplying(BAD_REQUEST, Target.TlsMode.FOR_HTTPS).orElseThrow();
        var none = diagnoseServerReplying(new byte[0], Target.TlsMode.FOR_HTTPS).orElseThrow();

        assertThat(ConnectionDiagnosis.showsTlsFailure("url", response)).isTrue();
        assertThat(ConnectionDiagnosis.showsTlsFailure("url", none)).isFalse();
        assertThat(ConnectionDiagnosis.showsTlsFailure("certificates:1", "certificates:1: no such host"))
                .isFalse();
    }

    @Test
    void emptyReplyIsDiagnosedAsAStartingMember() throws Exception {
        assertThat(diagnoseServerReplying(new byte[0], Target.TlsMode.FOR_HTTPS).orElseThrow())
                .startsWith("the member is starting, or waits for a quorum; or the server is not a member");
    }
}
