package dev.cetera.lab.load;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/// Clients that start an HTTP/1.1 request or an HTTP/2 connection and then send one byte per second indefinitely. Each
/// client slows down at a different offset.
final class SlowLoris {
    /// A request whose last header never ends.
    private static final String HTTP_1 = "GET /health HTTP/1.1\r\nHost: localhost\r\nSlow: a";

    /// The preface, an empty SETTINGS frame, and the start of an 8 KiB HEADERS frame: length 3 | type 1 | flags 1 |
    /// stream 4.
    private static final String HTTP_2 =
            "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + "\0\0\0\4\0\0\0\0\0" + "\0\40\0\1\4\0\0\0\1" + "a";

    /// The payloads. The last byte of each is repeated indefinitely.
    private static final List<byte[]> PAYLOADS = Stream.of(HTTP_1, HTTP_2)
            .map(text -> text.getBytes(StandardCharsets.ISO_8859_1))
            .toList();

    private SlowLoris() {}

    /// Runs one slow client per connection. Returns how many connections the server had closed by the last write.
    static int run(Sockets clients, double seconds) throws InterruptedException {
        int closedCount = 0;
        for (int second = 0; second < seconds; second++) {
            closedCount = 0;
            for (int client = 0; client < clients.count(); client++) {
                if (!clients.send(client, nextBytes(client, second))) {
                    closedCount++;
                }
            }
            Stopwatch.sleep(Math.min(1, seconds - second));
        }
        return closedCount;
    }

    /// Returns the bytes to send in the given second: first everything up to the client's offset, then one byte at
    /// a time.
    private static byte[] nextBytes(int client, int second) {
        byte[] text = PAYLOADS.get(client % PAYLOADS.size());
        int slowOffset = client / PAYLOADS.size() % text.length;
        int offset = Math.min(slowOffset + second, text.length - 1);
        return Arrays.copyOfRange(text, second == 0 ? 0 : offset, offset + 1);
    }
}
