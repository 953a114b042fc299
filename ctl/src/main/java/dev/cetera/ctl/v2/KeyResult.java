package dev.cetera.ctl.v2;

import dev.cetera.golang.GoJson;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The result of a request to `/v2/keys`, and its output formats. Immutable.
///
/// @param index the store's index when the request was served
record KeyResult(String action, Node node, @Nullable Node prevNode, String index) {
    /// A key or directory. The server omits the key of the root and the value of a directory.
    record Node(
            String key,
            boolean dir,
            String value,
            @Nullable List<Node> nodes,
            long createdIndex,
            long modifiedIndex,
            @Nullable String expiration,
            long ttl) {
        Node {
            key = Objects.requireNonNullElse(key, "");
            value = Objects.requireNonNullElse(value, "");
        }

        List<Node> children() {
            return V2Response.orEmpty(nodes);
        }
    }

    /// A result has an action and a node; an error has the other fields.
    record Body(
            @Nullable String action,
            @Nullable Node node,
            @Nullable Node prevNode,
            int errorCode,
            @Nullable String message,
            @Nullable String cause,
            long index) {}

    /// Parses a response.
    ///
    /// @throws IOException if the response is an error
    static KeyResult of(V2Response response) throws IOException {
        var body = response.json(Body.class);
        if (response.status() != 200 && response.status() != 201) {
            throw new IOException(body.errorCode() + ": " + Objects.requireNonNullElse(body.message(), "") + " ("
                    + Objects.requireNonNullElse(body.cause(), "") + ") [" + body.index() + "]");
        }
        if (body.action() == null || body.node() == null) {
            throw V2Response.invalid();
        }
        return new KeyResult(body.action(), body.node(), body.prevNode(), response.index());
    }

    void print(V2Session session) {
        boolean deleted = action.equals("delete");
        var previous = "PrevNode.Value: " + (prevNode == null ? "" : prevNode.value());
        switch (session.format()) {
            case "simple" -> session.println(deleted ? previous : node.value());
            case "extended" ->
                session.println("Key: " + node.key()
                        + "\nCreated-Index: " + node.createdIndex()
                        + "\nModified-Index: " + node.modifiedIndex()
                        + (prevNode == null ? "" : "\n" + previous)
                        + "\nTTL: " + node.ttl()
                        + "\nIndex: " + index
                        + (deleted ? "" : "\n\n" + node.value()));
            case "json" ->
                session.println("{\"action\":" + GoJson.quote(action) + ",\"node\":" + json(node) + ",\"prevNode\":"
                        + json(prevNode) + "}");
            default -> session.terminal().err().println("Unsupported output format: " + session.format());
        }
    }

    /// Encodes a node as Go's client does, which differs from the server's encoding.
    private static String json(@Nullable Node node) {
        if (node == null) {
            return "null";
        }
        var nodes = node.nodes() == null
                ? "null"
                : node.nodes().stream().map(KeyResult::json).collect(Collectors.joining(",", "[", "]"));
        return "{\"key\":" + GoJson.quote(node.key())
                + (node.dir() ? ",\"dir\":true" : "")
                + ",\"value\":" + GoJson.quote(node.value())
                + ",\"nodes\":" + nodes
                + ",\"createdIndex\":" + node.createdIndex()
                + ",\"modifiedIndex\":" + node.modifiedIndex()
                + (node.expiration() == null ? "" : ",\"expiration\":" + GoJson.quote(node.expiration()))
                + (node.ttl() == 0 ? "" : ",\"ttl\":" + node.ttl())
                + "}";
    }
}
