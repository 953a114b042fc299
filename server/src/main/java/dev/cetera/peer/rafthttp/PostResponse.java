package dev.cetera.peer.rafthttp;

import dev.cetera.logs.LogEvent;
import dev.cetera.peer.client.PeerHttpClient;
import dev.cetera.peer.client.PeerUrl;
import io.netty.handler.codec.http.HttpResponseStatus;
import org.jspecify.annotations.Nullable;

/// Interprets the response to a posted message or snapshot. Stateless.
final class PostResponse {
    static final String REMOVED = "the member has been permanently removed from the cluster";

    static final String INCOMPATIBLE = "incompatible version";
    static final String OTHER_CLUSTER = "cluster ID mismatch";

    private PostResponse() {}

    /// Returns why a post failed, or null if it was delivered.
    static @Nullable String failure(
            PeerHttpClient.Response response, PeerUrl url, String path, long to, PeerContext peerContext) {
        return switch (response.status()) {
            case 204 -> null;
            case 403 -> REMOVED;
            case 412 ->
                precondition(
                        response.text(),
                        response.headers().get(RequestFactory.CLUSTER_ID, ""),
                        to,
                        peerContext,
                        "remote");
            default ->
                "unexpected http status "
                        + HttpResponseStatus.valueOf(response.status()).reasonPhrase() + " while posting to \"" + url
                        + path + "\"";
        };
    }

    /// Logs a 412 response and returns its error text.
    ///
    /// @param role the log's term for the other member: `remote` for posts, `peer` for streams
    static String precondition(String body, String clusterId, long to, PeerContext peerContext, String role) {
        var text = line(body);
        switch (text) {
            case INCOMPATIBLE ->
                peerContext
                        .log()
                        .error("request sent was ignored by peer " + Long.toHexString(to)
                                + " (server version incompatible)");
            case OTHER_CLUSTER ->
                peerContext
                        .log()
                        .error(
                                "request sent was ignored (cluster ID mismatch: " + role + "[" + Long.toHexString(to)
                                        + "]="
                                        + clusterId + ", local="
                                        + Long.toHexString(peerContext.inbound().clusterId()) + ")",
                                LogEvent.of("request sent was ignored by remote peer due to cluster ID mismatch")
                                        .withId("remote-peer-id", to)
                                        .with("remote-peer-cluster-id", clusterId)
                                        .withId(
                                                "local-member-id",
                                                peerContext.inbound().memberId())
                                        .withId(
                                                "local-member-cluster-id",
                                                peerContext.inbound().clusterId())
                                        .with("error", OTHER_CLUSTER));
            default -> {
                return "unhandled error \"" + body.replace("\n", "\\n") + "\" when precondition failed";
            }
        }
        return text;
    }

    /// Returns the body without its trailing newline.
    static String line(String body) {
        return body.endsWith("\n") ? body.substring(0, body.length() - 1) : body;
    }
}
