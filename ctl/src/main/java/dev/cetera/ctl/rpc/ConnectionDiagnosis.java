package dev.cetera.ctl.rpc;

import dev.cetera.client.call.ConnectFailures;
import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.endpoint.Hosts;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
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
    private static final int TIMEOUT_MILLIS = 1000;

    /// The HTTP/2 client connection preface with an empty SETTINGS frame. A server responds with its own SETTINGS
    /// frame.
    private static final byte[] HTTP2_PREFACE =
            "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0".getBytes(StandardCharsets.ISO_8859_1);

    static final String STARTING = "the member is starting, or waits for a quorum";

    private static final String NO_RESPONSE_MESSAGE =
            "accepts connections but does not respond; it hangs, or " + STARTING;
    private static final String CLOSED_IN_HANDSHAKE = ConnectFailures.WITHOUT_TLS + ", or " + STARTING;
    private static final int LENGTH_BYTES = 3;
    private static final int SETTINGS = 4;

    private final EndpointAddress endpointAddress;
    private final Target.TlsSettings encryption;

    private ConnectionDiagnosis(EndpointAddress endpointAddress, Target.TlsSettings encryption) {
        this.endpointAddress = endpointAddress;
        this.encryption = encryption;
    }

    /// Returns the problem and a possible remedy, or empty if a member responds or no diagnosis is possible.
    ///
    /// @throws IllegalArgumentException if the TLS files are unusable
    public static Optional<String> of(String endpoint, Target.TlsSettings encryption) {
        EndpointAddress endpointAddress;
        try {
            endpointAddress = EndpointAddress.parse(endpoint);
        } catch (IllegalArgumentException _) {
            return Optional.empty(); // its error names the problem
        }
        if (endpointAddress.isSocketFile()) {
            return Optional.empty();
        }
        return new ConnectionDiagnosis(endpointAddress, encryption)
                .diagnose()
                .map(problem -> endpoint + ": " + problem);
    }

    /// Runs the diagnoses concurrently and returns the results that arrive within `timeout`. DNS lookups have no
    /// timeout of their own, and take many seconds if the name servers are down.
    public static List<String> runAll(Duration timeout, List<Supplier<Optional<String>>> diagnoses)
            throws InterruptedException {
        var results = new ConcurrentSkipListSet<String>();
        var threads = new ArrayList<Thread>();
        for (var diagnosis : diagnoses) {
            threads.add(Thread.ofPlatform().name("diagnosis").daemon().start(() -> {
                try {
                    diagnosis.get().ifPresent(results::add);
                } catch (IllegalArgumentException _) {
                    // The command has reported the malformed endpoint or TLS file.
                }
            }));
        }
        long deadline = System.nanoTime() + timeout.toNanos();
        for (var thread : threads) {
            var _ = thread.join(Duration.ofNanos(deadline - System.nanoTime()));
        }
        return List.copyOf(results);
    }

    /// Returns whether the diagnosis of an endpoint names TLS as the only cause. The opposite proves nothing.
    public static boolean showsTlsFailure(String endpoint, String diagnosis) {
        var problem = diagnosis.replace(endpoint, "");
        return !problem.contains(STARTING) && (problem.contains("TLS") || problem.contains("certificate"));
    }

    private boolean usesTls() {
        return encryption.mode() == Target.TlsMode.UNLESS_HTTP
                ? !endpointAddress.cleartext()
                : endpointAddress.secure();
    }

    /// Examines the first address of the host that accepts a connection, as the transport would use that one.
    private Optional<String> diagnose() {
        var problem = Optional.of(ConnectFailures.NO_SUCH_HOST);
        try {
            for (var host : Hosts.addresses(endpointAddress.host())) {
                problem = diagnose(new InetSocketAddress(host, endpointAddress.port()));
                if (!problem.equals(Optional.of(ConnectFailures.REFUSED))) {
                    break;
                }
            }
        } catch (UnknownHostException _) {
            // There is no address.
        }
        return problem;
    }

    private Optional<String> diagnose(InetSocketAddress address) {
        try (var socket = new Socket()) {
            try {
                socket.connect(address, TIMEOUT_MILLIS);
            } catch (ConnectException e) {
                return Optional.of(ConnectFailures.REFUSED);
            } catch (SocketTimeoutException e) {
                return Optional.of(ConnectFailures.NO_RESPONSE);
            }
            socket.setSoTimeout(TIMEOUT_MILLIS);
            return usesTls() ? checkHandshake(socket) : checkPreface(socket);
        } catch (IOException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private Optional<String> checkHandshake(Socket socket) throws IOException {
        // For an empty host, the JDK would verify the name of the address.
        var host = endpointAddress.host().isEmpty() ? endpointAddress.authority() : endpointAddress.host();
        var name = encryption.serverName() == null ? host : encryption.serverName();
        var context = encryption.context();
        try (var tlsSocket =
                (SSLSocket) context.getSocketFactory().createSocket(socket, name, endpointAddress.port(), true)) {
            SSLParameters parameters = tlsSocket.getSSLParameters();
            parameters.setApplicationProtocols(new String[] {"h2"});
            tlsSocket.setSSLParameters(parameters);
            try {
                tlsSocket.startHandshake();
            } catch (SocketTimeoutException e) {
                return Optional.of(NO_RESPONSE_MESSAGE);
            } catch (SSLException e) {
                return Optional.of(
                        e.getCause() instanceof EOFException
                                ? CLOSED_IN_HANDSHAKE
                                : connectFailures().explainHandshake(e));
            } catch (SocketException | EOFException e) {
                return Optional.of(CLOSED_IN_HANDSHAKE);
            }
            // With TLS 1.3, a server rejects a client certificate only after the client's handshake has completed.
            return checkPreface(tlsSocket);
        }
    }

    private ConnectFailures connectFailures() {
        var caFile = encryption.clusterCa() != null ? encryption.clusterCa() : encryption.caFile();
        return new ConnectFailures(
                usesTls(),
                caFile == null
                        ? ConnectFailures.unknownAuthority("--cacert")
                        : "the server certificate is not signed by a CA in " + caFile,
                encryption.hasCertificate() ? null : "--cert and --key",
                "https://, --cacert");
    }

    /// Sends the HTTP/2 preface and checks that the server responds with a SETTINGS frame.
    private Optional<String> checkPreface(Socket socket) throws IOException {
        try {
            socket.getOutputStream().write(HTTP2_PREFACE);
            socket.getOutputStream().flush();
            var response = socket.getInputStream().readNBytes(LENGTH_BYTES + 1);
            if (response.length > LENGTH_BYTES && response[LENGTH_BYTES] == SETTINGS) {
                return Optional.empty();
            }
            if (response.length == 0 && !usesTls()) {
                return Optional.of(STARTING + "; or " + connectFailures().explainClose());
            }
        } catch (SocketTimeoutException e) {
            return Optional.of(NO_RESPONSE_MESSAGE);
        } catch (SSLException e) {
            return Optional.of(connectFailures().explainAlert(String.valueOf(e.getMessage())));
        } catch (SocketException e) {
            // Treat a connection reset like a response that is not HTTP/2.
        }
        return Optional.of(connectFailures().explainClose());
    }
}
