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

/// The JSON of `/v2/keys`, with etcd's field order and omissions. Keys are shown without their namespace. Stateless.
final class KeysJson {
    private KeysJson() {}

    static Body event(V2Event event) {
        var body = action(event.action()).raw(",\"node\":").append(node(event.node(), Collections.emptyIterator()));
        if (event.previous() != null) {
            body.raw(",\"prevNode\":").append(node(event.previous(), Collections.emptyIterator()));
        }
        return body.raw("}\n");
    }

    static Body actionOnly(V2Action action) {
        return action(action).raw("}\n");
    }

    static Body listing(V2Listing listing) {
        return action(V2Action.GET).raw(",\"node\":").append(node(listing)).raw("}\n");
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

    private static Body node(V2Listing listing) {
        return node(listing.node(), listing.children());
    }

    private static Body node(V2Node node, Iterator<V2Listing> children) {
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
                    return node(children.next());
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
