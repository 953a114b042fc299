package dev.cetera.lab.interop.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.function.Predicate;

/// Relays connections to an S3 store on loopback, and refuses some uploads as a full bucket does. Thread-safe.
final class RefusingRelay implements AutoCloseable {
    private static final String ERROR = "<Error><Code>QuotaExceeded</Code><Message>full</Message></Error>";

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final URI store;
    private volatile Predicate<String> shouldRefuse = _ -> false;

    RefusingRelay(String storeUrl) throws IOException {
        store = URI.create(storeUrl);
        Thread.startVirtualThread(this::accept);
    }

    String url() {
        return "http://127.0.0.1:" + listener.getLocalPort();
    }

    /// Selects the uploads to refuse, by their request line.
    void refuse(Predicate<String> predicate) {
        shouldRefuse = predicate;
    }

    private void accept() {
        try {
            while (true) {
                var client = listener.accept();
                Thread.startVirtualThread(() -> relay(client));
            }
        } catch (IOException _) {
            // The relay is closed.
        }
    }

    /// A client sends a request only after the previous response, so each request starts a read.
    private void relay(Socket client) {
        try (client;
                var server = new Socket(store.getHost(), store.getPort())) {
            Thread.startVirtualThread(() -> respond(server, client));
            var buffer = new byte[1 << 16];
            var in = client.getInputStream();
            for (int count = in.read(buffer); count > 0; count = in.read(buffer)) {
                var line = new String(buffer, 0, count, ISO_8859_1).split("\r", 2)[0];
                if (line.startsWith("PUT /") && shouldRefuse.test(line)) {
                    var head = "HTTP/1.1 403 Forbidden\r\nConnection: close\r\nContent-Length: " + ERROR.length();
                    client.getOutputStream().write((head + "\r\n\r\n" + ERROR).getBytes(ISO_8859_1));
                    var _ = in.transferTo(OutputStream.nullOutputStream());
                    return;
                }
                server.getOutputStream().write(buffer, 0, count);
            }
        } catch (IOException _) {
            // One side has gone, which closes the other.
        }
    }

    private static void respond(Socket server, Socket client) {
        try (client) {
            var _ = server.getInputStream().transferTo(client.getOutputStream());
        } catch (IOException _) {
            // As in relay.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
