package dev.cetera.peer.rafthttp;

import dev.cetera.logs.LogEvent;
import dev.cetera.peer.client.PeerHttpClient;
import dev.cetera.peer.client.PeerUrl;
import io.netty.handler.codec.http.HttpResponseStatus;
import org.jspecify.annotations.Nullable;

/// Interprets the response to a posted message or snapshot. Stateless.
final class PostResponse {
    static final String MEMBER_REMOVED = "the member has been permanently removed from the cluster";

    static final String INCOMPATIBLE_VERSION = "incompatible version";
    static final String CLUSTER_ID_MISMATCH = "cluster ID mismatch";

    private PostResponse() {}

    /// Returns why a post failed, or null if it was delivered.
    static @Nullable String failureReason(
            PeerHttpClient.Response response, PeerUrl url, String path, long peerId, PeerContext peerContext) {
        return switch (response.status()) {
            case 204 -> null;
            case 403 -> MEMBER_REMOVED;
            case 412 ->
                logPreconditionFailure(
                        response.text(),
                        response.headers().get(RequestFactory.CLUSTER_ID, ""),
                        peerId,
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
    static String logPreconditionFailure(
            String body, String clusterId, long peerId, PeerContext peerContext, String role) {
        var text = stripNewline(body);
        switch (text) {
            case INCOMPATIBLE_VERSION ->
                peerContext
                        .log()
                        .error("request sent was ignored by peer " + Long.toHexString(peerId)
                                + " (server version incompatible)");
            case CLUSTER_ID_MISMATCH ->
                peerContext
                        .log()
                        .error(
                                "request sent was ignored (cluster ID mismatch: " + role + "["
                                        + Long.toHexString(peerId)
                                        + "]="
                                        + clusterId + ", local="
                                        + Long.toHexString(
                                                peerContext.raftReceiver().clusterId()) + ")",
                                LogEvent.of("request sent was ignored by remote peer due to cluster ID mismatch")
                                        .withId("remote-peer-id", peerId)
                                        .with("remote-peer-cluster-id", clusterId)
                                        .withId(
                                                "local-member-id",
                                                peerContext.raftReceiver().memberId())
                                        .withId(
                                                "local-member-cluster-id",
                                                peerContext.raftReceiver().clusterId())
                                        .with("error", CLUSTER_ID_MISMATCH));
            default -> {
                return "unhandled error \"" + body.replace("\n", "\\n") + "\" when precondition failed";
            }
        }
        return text;
    }

    /// Returns the body without its trailing newline.
    static String stripNewline(String body) {
        return body.endsWith("\n") ? body.substring(0, body.length() - 1) : body;
    }
}
