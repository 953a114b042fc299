package dev.cetera.v2;

import com.google.protobuf.ByteString;
import dev.cetera.golang.GoJson;
import dev.cetera.golang.GoTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/// Writes the format described in [V2Json]. Single use.
final class V2JsonWriter {
    /// The text is encoded in chunks of about this many characters, so that a large store is not held in memory
    /// three times.
    private static final int CHUNK_CHARS = 64 << 10;

    private final List<ByteString> chunks = new ArrayList<>();
    private final StringBuilder out = new StringBuilder(8192);

    byte[] writeState(V2Json.State state) {
        out.append("{\"Root\":");
        writeTree(state.root());
        out.append(",\"WatcherHub\":{\"EventHistory\":");
        writeHistory(state.history());
        out.append("},\"CurrentIndex\":").append(Long.toUnsignedString(state.index()));
        out.append(",\"Stats\":");
        writeStats(state.stats());
        out.append(",\"CurrentVersion\":2}");
        chunks.add(ByteString.copyFromUtf8(out.toString()));
        return ByteString.copyFrom(chunks).toByteArray();
    }

    private void flushChunkIfFull() {
        if (out.length() > CHUNK_CHARS) {
            chunks.add(ByteString.copyFromUtf8(out.toString()));
            out.setLength(0);
        }
    }

    private void writeTree(TreeNode root) {
        var stack = new ArrayDeque<Iterator<TreeNode>>();
        writeNode(root, stack);
        while (!stack.isEmpty()) {
            var siblings = stack.element();
            if (!siblings.hasNext()) {
                out.append("}}");
                stack.pop();
                continue;
            }
            var child = siblings.next();
            if (out.charAt(out.length() - 1) != '{') {
                out.append(',');
            }
            flushChunkIfFull();
            GoJson.quote(out, child.name()).append(':');
            writeNode(child, stack);
        }
    }

    /// Writes a file completely, or a directory up to its children, which the caller writes.
    private void writeNode(TreeNode node, ArrayDeque<Iterator<TreeNode>> stack) {
        GoJson.quote(out.append("{\"Path\":"), node.path);
        writeNumber(",\"CreatedIndex\":", node.createdIndex);
        writeNumber(",\"ModifiedIndex\":", node.modifiedIndex);
        out.append(",\"ExpireTime\":\"")
                .append(node.expiration == null ? V2Json.GO_ZERO_TIME : GoTime.format(node.expiration))
                .append('"');
        GoJson.quote(out.append(",\"Value\":"), node.value);
        if (node.children == null) {
            out.append(",\"Children\":null}");
        } else {
            out.append(",\"Children\":{");
            stack.push(node.children.iterator());
        }
    }

    private void writeHistory(V2History history) {
        out.append("{\"Queue\":{\"Events\":[");
        for (int i = 0; i < V2History.CAPACITY; i++) {
            if (i > 0) {
                out.append(',');
            }
            var event = history.slot(i);
            if (event == null) {
                out.append("null");
            } else {
                writeEvent(event);
                flushChunkIfFull();
            }
        }
        writeNumber("],\"Size\":", history.size());
        writeNumber(",\"Front\":", history.front());
        writeNumber(",\"Back\":", history.back());
        writeNumber(",\"Capacity\":", V2History.CAPACITY);
        writeNumber("},\"StartIndex\":", history.startIndex());
        writeNumber(",\"LastIndex\":", history.lastIndex());
        out.append('}');
    }

    private void writeEvent(V2Event event) {
        out.append("{\"action\":\"").append(event.action().text()).append("\",\"node\":");
        writeNode(event.node());
        if (event.previous() != null) {
            out.append(",\"prevNode\":");
            writeNode(event.previous());
        }
        out.append(event.refresh() ? ",\"refresh\":true}" : "}");
    }

    /// Writes a node in the client format. The nodes of events have no children.
    private void writeNode(V2Node node) {
        GoJson.quote(out.append("{\"key\":"), node.key());
        if (node.value() != null) {
            GoJson.quote(out.append(",\"value\":"), node.value());
        }
        if (node.dir()) {
            out.append(",\"dir\":true");
        }
        if (node.expiration() != null) {
            out.append(",\"expiration\":\"")
                    .append(GoTime.format(node.expiration()))
                    .append('"');
        }
        writeNumberUnlessZero(",\"ttl\":", Long.toString(node.ttlSeconds()));
        writeNumberUnlessZero(",\"modifiedIndex\":", Long.toUnsignedString(node.modifiedIndex()));
        writeNumberUnlessZero(",\"createdIndex\":", Long.toUnsignedString(node.createdIndex()));
        out.append('}');
    }

    private void writeStats(V2Stats stats) {
        var separator = '{';
        for (var counter : V2Stats.Counter.values()) {
            writeNumber(separator + "\"" + counter.text + "\":", stats.get(counter));
            separator = ',';
        }
        out.append('}');
    }

    private void writeNumber(String prefix, long number) {
        out.append(prefix).append(Long.toUnsignedString(number));
    }

    private void writeNumberUnlessZero(String prefix, String number) {
        if (!number.equals("0")) {
            out.append(prefix).append(number);
        }
    }
}
