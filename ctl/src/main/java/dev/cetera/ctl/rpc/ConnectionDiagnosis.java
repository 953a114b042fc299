package dev.cetera.ctl.rpc;

import dev.cetera.client.call.ConnectFailures;
import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.endpoint.TlsContexts;
import dev.cetera.version.StartupResponse;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/// Explains to the user why an endpoint is unreachable. A failed call reports only an expired deadline, because the
/// transport keeps reconnecting, so this class connects once more and reads as far as the member's first byte.
///
/// Immutable.
public final class ConnectionDiagnosis {
    private static final int LIMIT_MILLIS = 1000;

    /// The HTTP/2 client connection preface with an empty SETTINGS frame. A server responds with its own SETTINGS
    /// frame.
    private static final byte[] GREETING =
            "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0".getBytes(StandardCharsets.ISO_8859_1);

    private static final String SILENT = "accepts connections but does not respond";
    private static final String CLOSED_IN_HANDSHAKE = ConnectFailures.WITHOUT_TLS + ", or " + StartupResponse.REASON;
    private static final int LENGTH_BYTES = 3;
    private static final int SETTINGS = 4;

    private final EndpointAddress endpointAddress;
    private final Target.Encryption encryption;

    private ConnectionDiagnosis(EndpointAddress endpointAddress, Target.Encryption encryption) {
        this.endpointAddress = endpointAddress;
        this.encryption = encryption;
    }

    /// Returns the problem and a possible remedy, or empty if a member responds or no diagnosis is possible.
    ///
    /// @throws IllegalArgumentException if the endpoint is malformed or the TLS files are unusable
    public static Optional<String> of(String endpoint, Target.Encryption encryption) {
        var endpointAddress = EndpointAddress.parse(endpoint);
        if (endpointAddress.isSocketFile()) {
            return Optional.empty();
        }
        return new ConnectionDiagnosis(endpointAddress, encryption).trouble().map(trouble -> endpoint + ": " + trouble);
    }

    /// Runs the diagnoses concurrently and returns the results that arrive within `limit`. DNS lookups have no
    /// timeout of their own, and take many seconds if the name servers are down.
    public static List<String> within(Duration limit, List<Supplier<Optional<String>>> diagnoses)
            throws InterruptedException {
        var found = new ConcurrentSkipListSet<String>();
        var threads = new ArrayList<Thread>();
        for (var each : diagnoses) {
            threads.add(Thread.ofPlatform()
                    .name("diagnosis")
                    .daemon()
                    .start(() -> each.get().ifPresent(found::add)));
        }
        long deadline = System.nanoTime() + limit.toNanos();
        for (var thread : threads) {
            var _ = thread.join(Duration.ofNanos(deadline - System.nanoTime()));
        }
        return List.copyOf(found);
    }

    private boolean encrypted() {
        return encryption.wanted() == Target.TlsMode.UNLESS_HTTP
                ? !endpointAddress.cleartext()
                : endpointAddress.secure();
    }

    private Optional<String> trouble() {
        var to = new InetSocketAddress(endpointAddress.host(), endpointAddress.port());
        if (to.isUnresolved()) {
            return Optional.of(ConnectFailures.NO_SUCH_HOST);
        }
        try (var socket = new Socket()) {
            try {
                socket.connect(to, LIMIT_MILLIS);
            } catch (ConnectException e) {
                return Optional.of(ConnectFailures.REFUSED);
            } catch (SocketTimeoutException e) {
                return Optional.of(ConnectFailures.NO_RESPONSE);
            }
            socket.setSoTimeout(LIMIT_MILLIS);
            return encrypted() ? handshake(socket) : greeting(socket);
        } catch (IOException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private Optional<String> handshake(Socket socket) throws IOException {
        var checks = encryption.checks() == Target.Checks.ALL ? TlsContexts.Checks.ALL : TlsContexts.Checks.NONE;
        var name = encryption.serverName() == null ? endpointAddress.host() : encryption.serverName();
        var context = TlsContexts.context(encryption.authorities(), encryption.certificate(), encryption.key(), checks);
        try (var secure =
                (SSLSocket) context.getSocketFactory().createSocket(socket, name, endpointAddress.port(), true)) {
            SSLParameters parameters = secure.getSSLParameters();
            parameters.setApplicationProtocols(new String[] {"h2"});
            secure.setSSLParameters(parameters);
            try {
                secure.startHandshake();
            } catch (SocketTimeoutException e) {
                return Optional.of(SILENT);
            } catch (SSLException e) {
                return Optional.of(
                        e.getCause() instanceof EOFException
                                ? CLOSED_IN_HANDSHAKE
                                : failures().handshake(e));
            } catch (SocketException | EOFException e) {
                return Optional.of(CLOSED_IN_HANDSHAKE);
            }
            // With TLS 1.3, a server rejects a client certificate only after the client's handshake has completed.
            return greeting(secure);
        }
    }

    private ConnectFailures failures() {
        return new ConnectFailures(
                encrypted(),
                encryption.authorities() == null
                        ? ConnectFailures.unknownAuthority("--cacert")
                        : "the server certificate is not signed by a CA in " + encryption.authorities(),
                encryption.certificate() == null ? "--cert and --key" : null,
                "https://, --cacert");
    }

    /// Sends the HTTP/2 preface and checks that the server responds with a SETTINGS frame.
    private Optional<String> greeting(Socket socket) throws IOException {
        try {
            socket.getOutputStream().write(GREETING);
            socket.getOutputStream().flush();
            var answer = socket.getInputStream().readNBytes(LENGTH_BYTES + 1);
            if (answer.length > LENGTH_BYTES && answer[LENGTH_BYTES] == SETTINGS) {
                return Optional.empty();
            }
            if (answer.length == 0 && !encrypted()) {
                return Optional.of(StartupResponse.REASON + "; or " + failures().closed());
            }
        } catch (SocketTimeoutException e) {
            return Optional.of(SILENT);
        } catch (SSLException e) {
            return Optional.of(failures().aborted(String.valueOf(e.getMessage())));
        } catch (SocketException e) {
            // Treat a connection reset like a response that is not HTTP/2.
        }
        return Optional.of(failures().closed());
    }
}
