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
        var body = action(event.action()).raw(",\"node\":").append(node(event.node()));
        if (event.previous() != null) {
            body.raw(",\"prevNode\":").append(node(event.previous()));
        }
        return body.raw("}\n");
    }

    static Body actionOnly(V2Action action) {
        return action(action).raw("}\n");
    }

    /// Returns the JSON of a read.
    ///
    /// @param sent receives each node when its turn to be written comes
    static Body listing(V2Listing listing, Consumer<V2Node> sent) {
        return action(V2Action.GET)
                .raw(",\"node\":")
                .append(node(listing, sent))
                .raw("}\n");
    }

    static Body error(V2Error error) {
        var body = new Body()
                .raw("{\"errorCode\":" + error.code().number() + ",\"message\":")
                .string(error.code().message());
        var cause = withoutNamespace(error.detail());
        if (!cause.isEmpty()) {
            body.raw(",\"cause\":").string(cause);
        }
        return body.raw(",\"index\":" + Long.toUnsignedString(error.index()) + "}\n");
    }

    private static Body action(V2Action action) {
        return new Body().raw("{\"action\":\"" + action.text() + "\"");
    }

    private static Body node(V2Listing listing, Consumer<V2Node> sent) {
        var node = listing.node();
        sent.accept(node);
        return node(node, listing.children(), sent);
    }

    private static Body node(V2Node node) {
        return node(node, Collections.emptyIterator(), _ -> {});
    }

    private static Body node(V2Node node, Iterator<V2Listing> children, Consumer<V2Node> sent) {
        var body = new Body().raw("{");
        var key = withoutNamespace(node.key());
        if (!key.isEmpty()) {
            body.raw("\"key\":").string(key);
        }
        if (node.value() != null) {
            body.raw(",\"value\":").string(node.value());
        }
        if (node.dir()) {
            body.raw(key.isEmpty() ? "\"dir\":true" : ",\"dir\":true");
        }
        if (node.expiration() != null) {
            body.raw(",\"expiration\":\"" + GoTime.text(node.expiration()) + "\"");
        }
        if (node.ttlSeconds() != 0) {
            body.raw(",\"ttl\":" + node.ttlSeconds());
        }
        if (children.hasNext()) {
            body.raw(",\"nodes\":").array(new Iterator<>() {
                @Override
                public boolean hasNext() {
                    return children.hasNext();
                }

                @Override
                public Body next() {
                    return node(children.next(), sent);
                }
            });
        }
        return body.raw(
                index("modifiedIndex", node.modifiedIndex()) + index("createdIndex", node.createdIndex()) + "}");
    }

    private static String index(String name, long index) {
        return index == 0 ? "" : ",\"" + name + "\":" + Long.toUnsignedString(index);
    }

    private static String withoutNamespace(String path) {
        return path.startsWith(V2Store.KEYS) ? path.substring(V2Store.KEYS.length()) : path;
    }
}
