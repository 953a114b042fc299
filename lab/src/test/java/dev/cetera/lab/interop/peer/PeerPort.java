package dev.cetera.lab.interop.peer;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/// A client of one member's peer port that poses as another member or as an unknown peer. Immutable.
final class PeerPort {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    /// What [#post] and [#get] return if the connection closes without a response.
    static final String NO_RESPONSE = "no response";

    private final Member member;
    private final Map<String, String> headers;

    private PeerPort(Member member, Map<String, String> headers) {
        this.member = member;
        this.headers = headers;
    }

    /// Returns a client of the first member's peer port that poses as the second member.
    static PeerPort of(Cluster cluster, Member member, Member sender) {
        var header = cluster.status(member).getHeader();
        return new PeerPort(
                member,
                Map.of(
                        "X-Etcd-Cluster-ID", Long.toHexString(header.getClusterId()),
                        "X-Server-From", Long.toHexString(cluster.idOf(sender, member)),
                        "X-Raft-To", Long.toHexString(header.getMemberId()),
                        "X-Server-Version", "3.3.27",
                        "X-Min-Cluster-Version", "3.0.0",
                        "X-PeerURLs", sender.peerUrl()));
    }

    PeerPort withHeader(String header, String value) {
        var newHeaders = new HashMap<>(headers);
        newHeaders.put(header, value);
        return new PeerPort(member, Map.copyOf(newHeaders));
    }

    /// Returns the status and body of the response, or [#NO_RESPONSE], as in "412 cluster ID mismatch".
    String post(String path, byte[] body) throws InterruptedException {
        return send(request(path).POST(HttpRequest.BodyPublishers.ofByteArray(body)));
    }

    String post(RaftMessage message) throws InterruptedException {
        return post("/raft", message.bytes());
    }

    String get(String path) throws InterruptedException {
        return send(request(path).GET());
    }

    private static String send(HttpRequest.Builder request) throws InterruptedException {
        try (HttpClient http = client()) {
            var response = http.send(request.timeout(CALL_TIMEOUT).build(), HttpResponse.BodyHandlers.ofString());
            return (response.statusCode() + " " + response.body()).strip();
        } catch (HttpTimeoutException e) {
            throw new AssertionError("neither a response nor a closed connection within " + CALL_TIMEOUT, e);
        } catch (IOException e) {
            return NO_RESPONSE;
        }
    }

    /// Each request gets a new client and connection, because a server may close one after an error.
    private static HttpClient client() {
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(CALL_TIMEOUT)
                .build();
    }

    private HttpRequest.Builder request(String path) {
        var request = HttpRequest.newBuilder(URI.create(member.peerUrl() + path));
        headers.forEach(request::header);
        return request;
    }

    /// Captures the first message of `type` on the member's message stream, for a later replay.
    /// The impersonated member must be frozen, or it reopens the stream for itself.
    byte[] capture(int type) throws IOException, InterruptedException {
        String path = "/raft/stream/message/" + headers.get("X-Server-From");
        try (HttpClient http = client();
                InputStream body = http.send(request(path).GET().build(), HttpResponse.BodyHandlers.ofInputStream())
                        .body()) {
            var in = new DataInputStream(body);
            while (true) {
                byte[] message = new byte[Math.toIntExact(in.readLong())];
                in.readFully(message);
                // Type comes first in every message; a receiver of 0 makes it the stream's own heartbeat.
                if (message[1] == type && message[3] != 0) {
                    return message;
                }
            }
        }
    }

    /// A bare connection.
    Socket connect() throws IOException {
        return new Socket(InetAddress.getLoopbackAddress(), member.peerPort());
    }
}
