package dev.cetera.http.v2;

import dev.cetera.golang.GoTime;
import dev.cetera.v2.V2Action;
import dev.cetera.v2.V2Error;
import dev.cetera.v2.V2Event;
import dev.cetera.v2.V2Listing;
import dev.cetera.v2.V2Node;
import dev.cetera.v2.V2Store;
import java.util.Collections;
import java.util.Iterator;
import java.util.function.Consumer;

/// The JSON of `/v2/keys`, with etcd's field order and omissions. Keys are shown without their namespace. Stateless.
final class KeysJson {
    private KeysJson() {}

    static Body event(V2Event event) {
        var body = action(event.action()).appendRaw(",\"node\":").append(node(event.node()));
        if (event.previous() != null) {
            body.appendRaw(",\"prevNode\":").append(node(event.previous()));
        }
        return body.appendRaw("}\n");
    }

    static Body actionOnly(V2Action action) {
        return action(action).appendRaw("}\n");
    }

    /// Returns the JSON of a read.
    ///
    /// @param onNodeSent receives each node when its turn to be written comes
    static Body listing(V2Listing listing, Consumer<V2Node> onNodeSent) {
        return action(V2Action.GET)
                .appendRaw(",\"node\":")
                .append(node(listing, onNodeSent))
                .appendRaw("}\n");
    }

    static Body error(V2Error error) {
        var body = new Body()
                .appendRaw("{\"errorCode\":" + error.code().number() + ",\"message\":")
                .appendString(error.code().message());
        var cause = withoutNamespace(error.detail());
        if (!cause.isEmpty()) {
            body.appendRaw(",\"cause\":").appendString(cause);
        }
        return body.appendRaw(",\"index\":" + Long.toUnsignedString(error.index()) + "}\n");
    }

    private static Body action(V2Action action) {
        return new Body().appendRaw("{\"action\":\"" + action.text() + "\"");
    }

    private static Body node(V2Listing listing, Consumer<V2Node> onNodeSent) {
        var node = listing.node();
        onNodeSent.accept(node);
        return node(node, listing.children(), onNodeSent);
    }

    private static Body node(V2Node node) {
        return node(node, Collections.emptyIterator(), _ -> {});
    }

    private static Body node(V2Node node, Iterator<V2Listing> children, Consumer<V2Node> onNodeSent) {
        var body = new Body().appendRaw("{");
        var key = withoutNamespace(node.key());
        if (!key.isEmpty()) {
            body.appendRaw("\"key\":").appendString(key);
        }
        if (node.value() != null) {
            body.appendRaw(",\"value\":").appendString(node.value());
        }
        if (node.dir()) {
            body.appendRaw(key.isEmpty() ? "\"dir\":true" : ",\"dir\":true");
        }
        if (node.expiration() != null) {
            body.appendRaw(",\"expiration\":\"" + GoTime.format(node.expiration()) + "\"");
        }
        if (node.ttlSeconds() != 0) {
            body.appendRaw(",\"ttl\":" + node.ttlSeconds());
        }
        if (children.hasNext()) {
            body.appendRaw(",\"nodes\":").appendArray(new Iterator<>() {
                @Override
                public boolean hasNext() {
                    return children.hasNext();
                }

                @Override
                public Body next() {
                    return node(children.next(), onNodeSent);
                }
            });
        }
        return body.appendRaw(indexField("modifiedIndex", node.modifiedIndex())
                + indexField("createdIndex", node.createdIndex()) + "}");
    }

    private static String indexField(String name, long index) {
        return index == 0 ? "" : ",\"" + name + "\":" + Long.toUnsignedString(index);
    }

    private static String withoutNamespace(String path) {
        return path.startsWith(V2Store.KEYS_PREFIX) ? path.substring(V2Store.KEYS_PREFIX.length()) : path;
    }
}
