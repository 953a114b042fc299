package dev.cetera.v2;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Parses the format described in [V2Json]. Single use.
///
/// As in Go, a null value is treated like an absent field.
final class V2JsonReader {
    private final JsonReader in;

    private @Nullable TreeNode root;
    private long index;
    private final V2Stats stats = new V2Stats();
    private final V2History history = new V2History();

    /// The remaining budget for the total length of node paths. Each node holds its full path in memory, so a small
    /// but deeply nested input could exhaust the heap. Valid input fits, because writers emit every node's path.
    private long pathBudget;

    private V2JsonReader(byte[] json) {
        pathBudget = 4096 + 4L * json.length;
        in = new JsonReader(new InputStreamReader(new ByteArrayInputStream(json), StandardCharsets.UTF_8));
        in.setStrictness(Strictness.STRICT);
        in.setNestingLimit(Integer.MAX_VALUE);
    }

    static V2Json.State readState(byte[] json) throws V2FormatException {
        try {
            return new V2JsonReader(json).readState();
        } catch (V2FormatException e) {
            throw e;
        } catch (IOException | IllegalStateException | NumberFormatException | DateTimeException e) {
            // Gson and the number and time parsers report a value of the wrong type with the last three.
            throw new V2FormatException("cannot parse the v2 store: " + e.getMessage(), e);
        }
    }

    private V2Json.State readState() throws IOException {
        readObject(name -> {
            switch (name) {
                case "root" -> root = readTree();
                case "watcherhub" -> readObject(this::readWatcherHub);
                case "currentindex" -> index = readUnsigned();
                case "stats" -> readObject(counter -> stats.set(counter, readUnsigned()));
                default -> in.skipValue();
            }
        });
        if (in.peek() != JsonToken.END_DOCUMENT) {
            throw new V2FormatException("trailing data after the v2 store");
        }
        if (root == null || !root.isDirectory()) {
            throw new V2FormatException("the v2 store has no root directory");
        }
        return new V2Json.State(root, history, index, stats);
    }

    // Nodes

    /// A partially parsed node.
    private static final class PartialNode {
        final String path;
        long createdIndex;
        long modifiedIndex;
        String value = "";

        @Nullable
        Instant expiration;

        /// Null unless the node is known to be a directory.
        @Nullable
        List<TreeNode> children;

        boolean inChildren;

        PartialNode(String path) {
            this.path = path;
        }

        TreeNode build() {
            var node = children == null
                    ? TreeNode.file(path, value, createdIndex)
                    : TreeNode.directory(path, createdIndex);
            if (children != null) {
                for (var child : children) {
                    node = node.with(child);
                }
            }
            return node.withModifiedIndex(modifiedIndex).withExpiration(expiration);
        }
    }

    /// Parses a node and its descendants. Paths are derived from the position in the tree; the `Path` field is ignored.
    private @Nullable TreeNode readTree() throws IOException {
        if (skipNull()) {
            return null;
        }
        var stack = new ArrayDeque<PartialNode>();
        in.beginObject();
        stack.push(new PartialNode("/"));
        while (true) {
            var top = stack.element();
            if (top.inChildren) {
                if (in.hasNext()) {
                    var path = childPath(top.path, in.nextName());
                    if (!skipNull()) {
                        in.beginObject();
                        stack.push(new PartialNode(path));
                    }
                } else {
                    in.endObject();
                    top.inChildren = false;
                }
            } else if (in.hasNext()) {
                readField(top, lowerCase(in.nextName()));
            } else {
                in.endObject();
                var node = stack.pop().build();
                if (stack.isEmpty()) {
                    return node;
                }
                var siblings = stack.element().children;
                if (siblings == null) {
                    throw new IllegalStateException(node.path + " has no parent");
                }
                siblings.add(node);
            }
        }
    }

    private String childPath(String parent, String name) throws V2FormatException {
        if (name.isEmpty() || name.indexOf('/') >= 0 || name.equals(".") || name.equals("..")) {
            throw new V2FormatException("the v2 store has a node with the invalid name '" + name + "'");
        }
        var path = V2Path.child(parent, name);
        pathBudget -= path.length();
        if (pathBudget < 0) {
            throw new V2FormatException("the v2 store is nested deeper than its size allows");
        }
        return path;
    }

    private void readField(PartialNode node, String name) throws IOException {
        switch (name) {
            case "createdindex" -> node.createdIndex = readUnsigned();
            case "modifiedindex" -> node.modifiedIndex = readUnsigned();
            case "expiretime" -> node.expiration = readTime();
            case "value" -> node.value = readString();
            case "children" -> {
                if (!skipNull()) {
                    in.beginObject();
                    node.children = new ArrayList<>();
                    node.inChildren = true;
                }
            }
            default -> in.skipValue();
        }
    }

    // Events

    private void readWatcherHub(String name) throws IOException {
        if (!name.equals("eventhistory")) {
            in.skipValue();
            return;
        }
        var queue = new SavedQueue();
        readObject(field -> {
            switch (field) {
                case "queue" -> readObject(queue::readField);
                case "lastindex" -> queue.lastIndex = readUnsigned();
                default -> in.skipValue();
            }
        });
        history.replace(queue.oldestFirst(), queue.frontSlot(), queue.lastIndex);
    }

    /// The saved ring buffer, which may have any capacity.
    private final class SavedQueue {
        private final List<@Nullable V2Event> slots = new ArrayList<>();
        private int size;
        private int front;
        long lastIndex;

        void readField(String name) throws IOException {
            switch (name) {
                case "events" -> {
                    if (!skipNull()) {
                        in.beginArray();
                        while (in.hasNext()) {
                            slots.add(readEvent());
                        }
                        in.endArray();
                    }
                }
                case "size" -> size = in.nextInt();
                case "front" -> front = in.nextInt();
                default -> in.skipValue();
            }
        }

        List<V2Event> oldestFirst() {
            var events = new ArrayList<V2Event>();
            for (int i = 0; i < Math.min(size, slots.size()); i++) {
                var event = slots.get(Math.floorMod(front + i, slots.size()));
                if (event != null) {
                    events.add(event);
                }
            }
            return events;
        }

        /// Returns the slot of the oldest event. The saved layout is preserved only if the capacity matches.
        int frontSlot() {
            return slots.size() == V2History.CAPACITY ? front : 0;
        }
    }

    private @Nullable V2Event readEvent() throws IOException {
        var event = new Object() {
            @Nullable
            V2Action action;

            @Nullable
            V2Node node;

            @Nullable
            V2Node previous;

            boolean refresh;
        };
        if (skipNull()) {
            return null;
        }
        readObject(name -> {
            switch (name) {
                case "action" -> event.action = V2Action.of(readString());
                case "node" -> event.node = readEventNode();
                case "prevnode" -> event.previous = readEventNode();
                case "refresh" -> event.refresh = readBoolean();
                default -> in.skipValue();
            }
        });
        if (event.action == null || event.node == null) {
            throw new V2FormatException("the v2 event history has an unknown action");
        }
        return new V2Event(event.action, event.node, event.previous, event.refresh, event.node.modifiedIndex());
    }

    private @Nullable V2Node readEventNode() throws IOException {
        var node = new Object() {
            String key = "";

            @Nullable
            String value;

            boolean dir;

            @Nullable
            Instant expiration;

            long ttl;
            long modifiedIndex;
            long createdIndex;
        };
        if (skipNull()) {
            return null;
        }
        readObject(name -> {
            switch (name) {
                case "key" -> node.key = readString();
                case "value" -> node.value = skipNull() ? null : in.nextString();
                case "dir" -> node.dir = readBoolean();
                case "expiration" -> node.expiration = readTime();
                case "ttl" -> node.ttl = skipNull() ? 0 : in.nextLong();
                case "modifiedindex" -> node.modifiedIndex = readUnsigned();
                case "createdindex" -> node.createdIndex = readUnsigned();
                default -> in.skipValue();
            }
        });
        return new V2Node(
                node.key, node.value, node.dir, node.expiration, node.ttl, null, node.modifiedIndex, node.createdIndex);
    }

    // Values

    @FunctionalInterface
    private interface FieldReader {
        /// Reads or skips the value of a field, given its name in lowercase.
        void read(String name) throws IOException;
    }

    private void readObject(FieldReader field) throws IOException {
        if (skipNull()) {
            return;
        }
        in.beginObject();
        while (in.hasNext()) {
            field.read(lowerCase(in.nextName()));
        }
        in.endObject();
    }

    private static String lowerCase(String name) {
        return name.toLowerCase(Locale.ROOT);
    }

    private boolean skipNull() throws IOException {
        if (in.peek() != JsonToken.NULL) {
            return false;
        }
        in.nextNull();
        return true;
    }

    private long readUnsigned() throws IOException {
        return skipNull() ? 0 : Long.parseUnsignedLong(in.nextString());
    }

    private String readString() throws IOException {
        return skipNull() ? "" : in.nextString();
    }

    private boolean readBoolean() throws IOException {
        return !skipNull() && in.nextBoolean();
    }

    private @Nullable Instant readTime() throws IOException {
        if (skipNull()) {
            return null;
        }
        var text = in.nextString();
        if (text.equals(V2Json.GO_ZERO_TIME)) {
            return null;
        }
        var time = OffsetDateTime.parse(text).withOffsetSameInstant(ZoneOffset.UTC);
        if (time.getYear() < 0 || time.getYear() > 9999) {
            throw new V2FormatException("the v2 store has an invalid timestamp: " + text);
        }
        return time.toInstant();
    }
}
