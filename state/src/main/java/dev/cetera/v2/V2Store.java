package dev.cetera.v2;

import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.golang.GoJson;
import dev.cetera.golang.RawText;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The v2 store. Only the applier modifies it; any thread may call the methods of [V2Reader], [#hasExpiredKeys],
/// [#bytes] and [#growthBytes]. Readers use the last published [View]. The lock orders new watchers against events.
///
/// Every successful change increments the index and assigns it to the changed node and to any parent directories that
/// were created implicitly. A rejected request changes nothing.
///
/// Paths are absolute and include the namespace. The root and the two namespaces always exist and cannot be changed.
///
/// Keys and values are arbitrary bytes, as in Go, held as [RawText]. A snapshot replaces each byte that is not UTF-8
/// with U+FFFD, also as in Go.
public final class V2Store implements V2Reader {
    /// How much of a directory a read returns.
    public enum Depth {
        /// Its direct children.
        CHILDREN,
        /// All its descendants.
        TREE
    }

    /// Namespace of the cluster's own keys.
    public static final String CLUSTER_PREFIX = "/0";

    /// Namespace of the client keys.
    public static final String KEYS_PREFIX = "/1";

    /// Namespace of the users and roles of v2 auth.
    public static final String AUTH_PREFIX = "/2";

    /// A new node whose expiration is before this time is permanent; clients use such a time to mean "no expiration".
    private static final Instant EARLIEST_EXPIRATION = Instant.parse("2000-01-01T00:00:00Z");

    /// The lifetime of a written node.
    ///
    /// @param expiration the expiry time; null if the node never expires
    /// @param refresh whether to keep the value and not notify watchers
    private record Ttl(@Nullable Instant expiration, boolean refresh) {
        static final Ttl PERMANENT = new Ttl(null, false);

        Ttl withoutRefresh() {
            return new Ttl(expiration, false);
        }
    }

    /// The result of a path lookup.
    private sealed interface LookupResult {
        record Node(TreeNode node) implements LookupResult {}

        record Failure(V2Error error) implements LookupResult {}
    }

    /// The tree at one index. Immutable.
    private record View(TreeNode root, long index) {
        LookupResult find(V2Path path) {
            var node = root;
            for (var name : path.segments()) {
                if (!node.isDirectory()) {
                    return new LookupResult.Failure(new V2Error(V2Error.Code.NOT_A_DIRECTORY, node.path, index));
                }
                var child = node.child(name);
                if (child == null) {
                    var missingPath = V2Path.child(node.path, name);
                    return new LookupResult.Failure(new V2Error(V2Error.Code.KEY_NOT_FOUND, missingPath, index));
                }
                node = child;
            }
            return new LookupResult.Node(node);
        }
    }

    private volatile View view = new View(emptyTree(), 0);

    /// All nodes with an expiration, earliest first. Invariant: their paths and expirations match the tree exactly,
    /// but the children of a directory in this set may be stale.
    private final NavigableSet<TreeNode> expirations = new ConcurrentSkipListSet<>(
            Comparator.comparing(V2Store::expirationOf).thenComparing(node -> node.path));

    private final V2History history = new V2History();
    private final V2Stats stats = new V2Stats();
    private final WatcherHub watchers = new WatcherHub();
    private final Object lock = new Object();

    /// Creates an empty store with both namespaces, at index 0.
    public V2Store() {}

    static TreeNode emptyTree() {
        return TreeNode.directory("/", 0)
                .with(TreeNode.directory(CLUSTER_PREFIX, 0))
                .with(TreeNode.directory(KEYS_PREFIX, 0));
    }

    private static Instant expirationOf(TreeNode node) {
        return node.expiration == null ? Instant.MAX : node.expiration;
    }

    // Requests

    /// Applies a request from the log.
    ///
    /// Requests that set member attributes or the cluster version belong to `dev.cetera.cluster`, which must see
    /// each request first.
    ///
    /// @param nowUnixNanos used only for the TTLs in responses and in the event history; never affects the outcome
    public V2Outcome apply(Request request, long nowUnixNanos) {
        var now = instant(nowUnixNanos);
        return switch (request.getMethod()) {
            case "PUT" -> put(request, now);
            case "POST" -> create(nextInOrderPath(key(request)), kind(request), value(request), ttlOf(request), now);
            case "DELETE" -> delete(request, now);
            case "QGET" -> read(key(request), request.getRecursive() ? Depth.TREE : Depth.CHILDREN, nowUnixNanos);
            case "SYNC" -> {
                expire(request.getTime());
                yield new V2Outcome.NoResponse();
            }
            default -> new V2Outcome.UnknownMethod();
        };
    }

    private V2Outcome put(Request request, Instant now) {
        var path = V2Path.of(key(request));
        boolean hasCondition =
                request.getPrevIndex() != 0 || !request.getPrevValueBytes().isEmpty();
        if (request.hasPrevExist() && !request.getPrevExist()) {
            return create(path, kind(request), value(request), ttlOf(request), now);
        }
        if (hasCondition) {
            return compareAndSwap(path, request, now);
        }
        return request.hasPrevExist()
                ? update(path, value(request), ttlOf(request), now)
                : set(path, kind(request), value(request), ttlOf(request), now);
    }

    private V2Outcome delete(Request request, Instant now) {
        var path = V2Path.of(key(request));
        if (request.getPrevIndex() != 0 || !request.getPrevValueBytes().isEmpty()) {
            return compareAndDelete(path, request, now);
        }
        var deleteMode = request.getRecursive()
                ? DeleteMode.TREE
                : request.getDir() ? DeleteMode.EMPTY_DIRECTORY : DeleteMode.FILE;
        return delete(path, deleteMode, now);
    }

    private enum NodeKind {
        FILE,
        DIRECTORY
    }

    private enum DeleteMode {
        FILE,
        /// An empty directory or a file.
        EMPTY_DIRECTORY,
        TREE
    }

    private static String key(Request request) {
        return RawText.of(request.getPathBytes());
    }

    private static String value(Request request) {
        return RawText.of(request.getValBytes());
    }

    private static NodeKind kind(Request request) {
        return request.getDir() ? NodeKind.DIRECTORY : NodeKind.FILE;
    }

    private static Ttl ttlOf(Request request) {
        return new Ttl(request.getExpiration() == 0 ? null : instant(request.getExpiration()), request.getRefresh());
    }

    private static Instant instant(long unixNanos) {
        return Instant.ofEpochSecond(0, unixNanos);
    }

    /// Returns the path of a new in-order key in a directory, which sorts after all earlier ones.
    private V2Path nextInOrderPath(String directory) {
        return V2Path.of(directory + "/"
                + "%20s".formatted(Long.toUnsignedString(index() + 1)).replace(' ', '0'));
    }

    // Permanent files for cluster metadata

    /// Creates or replaces a permanent file.
    public V2Outcome set(String path, String value) {
        return set(V2Path.of(path), NodeKind.FILE, value, Ttl.PERMANENT, Instant.EPOCH);
    }

    /// Creates a permanent file.
    public V2Outcome create(String path, String value) {
        return create(V2Path.of(path), NodeKind.FILE, value, Ttl.PERMANENT, Instant.EPOCH);
    }

    /// Replaces the value of a file, which becomes permanent.
    public V2Outcome update(String path, String value) {
        return update(V2Path.of(path), value, Ttl.PERMANENT, Instant.EPOCH);
    }

    /// Deletes a file, or a directory recursively.
    public V2Outcome delete(String path) {
        return delete(V2Path.of(path), DeleteMode.TREE, Instant.EPOCH);
    }

    // Reads

    @Override
    public boolean hasUserKeys() {
        return Stream.of(KEYS_PREFIX, AUTH_PREFIX + "/users", AUTH_PREFIX + "/roles")
                .anyMatch(path -> find(V2Path.of(path)) instanceof LookupResult.Node(var node) && node.hasChildren());
    }

    /// Like [#read], but returns a copy of the result as [V2Outcome.Success].
    public V2Outcome get(String path, Depth depth, long nowUnixNanos) {
        var outcome = read(path, depth, nowUnixNanos);
        return outcome instanceof V2Outcome.Listed(var listing, long index)
                ? new V2Outcome.Success(new V2Event(V2Action.GET, listing.copy(), null, false, index))
                : outcome;
    }

    @Override
    public V2Outcome read(String path, Depth depth, long nowUnixNanos) {
        var current = view;
        return recordStats(
                V2Action.GET,
                switch (current.find(V2Path.of(path))) {
                    case LookupResult.Failure(var error) -> new V2Outcome.Refused(error);
                    case LookupResult.Node(var node) ->
                        new V2Outcome.Listed(new V2Listing(node, depth, instant(nowUnixNanos)), current.index);
                });
    }

    @Override
    public V2Watcher watch(String path, boolean recursive, boolean stream, long sinceIndex)
            throws V2Watcher.HistoryClearedException {
        var normalized = V2Path.of(path).toString();
        synchronized (lock) {
            long firstIndex = sinceIndex == 0 ? index() + 1 : sinceIndex;
            if (Long.compareUnsigned(firstIndex, history.startIndex()) < 0) {
                throw new V2Watcher.HistoryClearedException(history.startIndex(), firstIndex, index());
            }
            var watcher = new V2Watcher(normalized, recursive, stream, firstIndex, index(), this::unregister);
            watchers.add(watcher, history);
            return watcher;
        }
    }

    private void unregister(V2Watcher watcher) {
        synchronized (lock) {
            watchers.remove(watcher);
        }
    }

    @Override
    public Map<String, Long> stats() {
        var counts = new LinkedHashMap<String, Long>();
        for (var counter : V2Stats.Counter.values()) {
            counts.put(counter.text, stats.get(counter));
        }
        synchronized (lock) {
            counts.put(V2Stats.Counter.WATCHERS.text, (long) watchers.size());
        }
        return counts;
    }

    /// Estimates the heap usage of the keys, users and roles, including their share of a snapshot. The membership
    /// is not counted, and the history has its own bound.
    public long bytes() {
        var root = view.root;
        var cluster = root.child(CLUSTER_PREFIX.substring(1));
        long fixedBytes = TreeNode.bytes("/", "") + TreeNode.bytes(KEYS_PREFIX, "");
        return Math.max(0, root.bytes - fixedBytes - (cluster == null ? 0 : cluster.bytes));
    }

    /// Returns how much a request would add to [#bytes] if it were applied now.
    public long growthBytes(Request request) {
        if (request.getMethod().equals("DELETE") || request.getRefresh()) {
            return 0;
        }
        var path = request.getMethod().equals("POST") ? nextInOrderPath(key(request)) : V2Path.of(key(request));
        long valueLength = GoJson.escapedLength(value(request));
        long addedBytes = 0;
        long pathLength = 0;
        var node = view.root;
        for (var name : path.segments()) {
            pathLength += 1 + GoJson.escapedLength(name);
            node = node == null ? null : node.child(name);
            addedBytes += node == null ? TreeNode.bytes(pathLength) : 0;
        }
        return node == null
                ? addedBytes + TreeNode.bytes(valueLength) - TreeNode.bytes(0)
                : Math.max(0, TreeNode.bytes(pathLength + valueLength) - node.bytes);
    }

    @Override
    public V2Sizes sizes() {
        var current = view;
        return new V2Sizes(current.root, current.index);
    }

    /// Returns whether a directory has children. Unlike a read, this includes hidden ones.
    public boolean hasChildren(String path) {
        return find(V2Path.of(path)) instanceof LookupResult.Node(var node) && node.hasChildren();
    }

    /// Returns the store index, which each change increments.
    public long index() {
        return view.index;
    }

    /// Returns whether any key has expired, in which case the leader proposes a [#sync]. Thread-safe.
    public boolean hasExpiredKeys(long nowUnixNanos) {
        var iterator = expirations.iterator();
        return iterator.hasNext() && !expirationOf(iterator.next()).isAfter(instant(nowUnixNanos));
    }

    private LookupResult find(V2Path path) {
        return view.find(path);
    }

    // Writes

    private V2Outcome create(V2Path path, NodeKind kind, String value, Ttl ttl, Instant now) {
        return recordStats(V2Action.CREATE, tryCreate(path, kind, value, ttl, now));
    }

    private V2Outcome tryCreate(V2Path path, NodeKind kind, String value, Ttl ttl, Instant now) {
        if (path.isReadOnly()) {
            return readOnlyError();
        }
        return switch (find(path)) {
            case LookupResult.Failure(var error) ->
                error.code() == V2Error.Code.KEY_NOT_FOUND
                        ? write(V2Action.CREATE, path, kind, value, ttl.withoutRefresh(), null, now)
                        : new V2Outcome.Refused(error);
            case LookupResult.Node _ -> refuse(V2Error.Code.KEY_EXISTS, path.toString());
        };
    }

    private V2Outcome set(V2Path path, NodeKind kind, String value, Ttl ttl, Instant now) {
        return recordStats(V2Action.SET, trySet(path, kind, value, ttl, now));
    }

    private V2Outcome trySet(V2Path path, NodeKind kind, String value, Ttl ttl, Instant now) {
        if (path.isReadOnly()) {
            return readOnlyError();
        }
        return switch (find(path)) {
            case LookupResult.Failure(var error) ->
                error.code() == V2Error.Code.KEY_NOT_FOUND && !ttl.refresh()
                        ? write(V2Action.SET, path, kind, value, ttl, null, now)
                        : new V2Outcome.Refused(error);
            case LookupResult.Node(var node) ->
                node.isDirectory()
                        ? refuse(V2Error.Code.NOT_A_FILE, path.toString())
                        : write(V2Action.SET, path, kind, ttl.refresh() ? node.value : value, ttl, node, now);
        };
    }

    /// Writes a new node and creates its missing parent directories. The caller has checked that no ancestor is a file.
    private V2Outcome write(
            V2Action action,
            V2Path path,
            NodeKind kind,
            String value,
            Ttl ttl,
            @Nullable TreeNode replaced,
            Instant now) {
        long index = index() + 1;
        var node = kind == NodeKind.DIRECTORY
                ? TreeNode.directory(path.toString(), index)
                : TreeNode.file(path.toString(), value, index);
        var expiration = ttl.expiration();
        boolean expires = expiration != null && !expiration.isBefore(EARLIEST_EXPIRATION);
        return store(action, path, expires ? node.withExpiration(expiration) : node, replaced, ttl, now);
    }

    private V2Outcome store(
            V2Action action, V2Path path, TreeNode node, @Nullable TreeNode replaced, Ttl ttl, Instant now) {
        if (replaced != null && replaced.expiration != null) {
            expirations.remove(replaced);
        }
        if (node.expiration != null) {
            expirations.add(node);
        }
        long index = index() + 1;
        var previous = replaced == null ? null : replaced.toV2Node(now);
        return publish(
                view.root.update(path.parent(), index, parent -> parent.with(node)),
                new V2Event(action, node.toV2Node(now).withModifiedIndex(index), previous, ttl.refresh(), index),
                null);
    }

    private V2Outcome update(V2Path path, String value, Ttl ttl, Instant now) {
        return recordStats(V2Action.UPDATE, tryUpdate(path, value, ttl, now));
    }

    private V2Outcome tryUpdate(V2Path path, String value, Ttl ttl, Instant now) {
        if (path.isReadOnly()) {
            return readOnlyError();
        }
        return switch (find(path)) {
            case LookupResult.Failure(var error) -> new V2Outcome.Refused(error);
            case LookupResult.Node(var node) ->
                node.isDirectory() && !value.isEmpty()
                        ? refuse(V2Error.Code.NOT_A_FILE, path.toString())
                        : overwrite(V2Action.UPDATE, node, value, ttl, now);
        };
    }

    private V2Outcome compareAndSwap(V2Path path, Request request, Instant now) {
        return recordStats(V2Action.COMPARE_AND_SWAP, tryCompareAndSwap(path, request, now));
    }

    private V2Outcome tryCompareAndSwap(V2Path path, Request request, Instant now) {
        if (path.isReadOnly()) {
            return readOnlyError();
        }
        return switch (findMatching(path, request)) {
            case LookupResult.Failure(var error) -> new V2Outcome.Refused(error);
            case LookupResult.Node(var node) ->
                overwrite(V2Action.COMPARE_AND_SWAP, node, value(request), ttlOf(request), now);
        };
    }

    /// Updates an existing node. For a directory only the TTL changes, and its modified index stays the same
    /// although the store index increases.
    private V2Outcome overwrite(V2Action action, TreeNode node, String value, Ttl ttl, Instant now) {
        var updated = node.isDirectory()
                ? node
                : TreeNode.file(node.path, ttl.refresh() ? node.value : value, node.createdIndex)
                        .withModifiedIndex(index() + 1);
        return store(action, V2Path.of(node.path), updated.withExpiration(ttl.expiration()), node, ttl, now);
    }

    private V2Outcome delete(V2Path path, DeleteMode deleteMode, Instant now) {
        return recordStats(V2Action.DELETE, tryDelete(path, deleteMode, now));
    }

    private V2Outcome tryDelete(V2Path path, DeleteMode deleteMode, Instant now) {
        if (path.isReadOnly()) {
            return readOnlyError();
        }
        return switch (find(path)) {
            case LookupResult.Failure(var error) -> new V2Outcome.Refused(error);
            case LookupResult.Node(var node) -> {
                if (node.isDirectory() && deleteMode == DeleteMode.FILE) {
                    yield refuse(V2Error.Code.NOT_A_FILE, node.path);
                }
                if (node.hasChildren() && deleteMode != DeleteMode.TREE) {
                    yield refuse(V2Error.Code.DIRECTORY_NOT_EMPTY, node.path);
                }
                yield remove(V2Action.DELETE, node, now);
            }
        };
    }

    private V2Outcome compareAndDelete(V2Path path, Request request, Instant now) {
        return recordStats(
                V2Action.COMPARE_AND_DELETE,
                switch (findMatching(path, request)) {
                    case LookupResult.Failure(var error) -> new V2Outcome.Refused(error);
                    case LookupResult.Node(var node) -> remove(V2Action.COMPARE_AND_DELETE, node, now);
                });
    }

    /// Deletes all nodes that expire at or before the given time.
    public void expire(long cutoffUnixNanos) {
        var cutoff = instant(cutoffUnixNanos);
        while (!expirations.isEmpty() && !expirationOf(expirations.first()).isAfter(cutoff)) {
            var path = V2Path.of(expirations.first().path);
            if (!(find(path) instanceof LookupResult.Node(var node))) {
                throw new IllegalStateException("the v2 key " + path + " is due to expire but does not exist");
            }
            recordStats(V2Action.EXPIRE, remove(V2Action.EXPIRE, node, cutoff));
        }
    }

    private V2Outcome remove(V2Action action, TreeNode node, Instant now) {
        node.walk(descendant -> {
            if (descendant.expiration != null) {
                expirations.remove(descendant);
            }
        });
        var previousView = view;
        long index = previousView.index + 1;
        var deleted = new V2Node(node.path, null, node.isDirectory(), null, 0, null, index, node.createdIndex);
        return publish(
                previousView.root.update(V2Path.of(node.path).parent(), index, parent -> parent.without(node.path)),
                new V2Event(action, deleted, node.toV2Node(now), false, index),
                node.hasChildren() ? path -> previousView.find(V2Path.of(path)) instanceof LookupResult.Node : null);
    }

    // Comparisons and results

    /// Finds a file that matches the request's previous index and value. An index of 0 and an empty value match
    /// anything.
    private LookupResult findMatching(V2Path path, Request request) {
        var result = find(path);
        if (!(result instanceof LookupResult.Node(var node))) {
            return result;
        }
        if (node.isDirectory()) {
            return new LookupResult.Failure(error(V2Error.Code.NOT_A_FILE, path.toString()));
        }
        var value = RawText.of(request.getPrevValueBytes());
        var prevIndex = request.getPrevIndex();
        boolean valueMatches = value.isEmpty() || value.equals(node.value);
        boolean indexMatches = prevIndex == 0 || prevIndex == node.modifiedIndex;
        if (valueMatches && indexMatches) {
            return result;
        }
        var valueMismatch = mismatch(value, node.value);
        var indexMismatch = mismatch(Long.toUnsignedString(prevIndex), Long.toUnsignedString(node.modifiedIndex));
        var detail = valueMatches ? indexMismatch : indexMatches ? valueMismatch : valueMismatch + " " + indexMismatch;
        return new LookupResult.Failure(error(V2Error.Code.COMPARE_FAILED, detail));
    }

    private static String mismatch(String expected, String actual) {
        return "[" + expected + " != " + actual + "]";
    }

    /// @param existed see [WatcherHub#publish]
    private V2Outcome publish(TreeNode root, V2Event event, @Nullable Predicate<String> existed) {
        synchronized (lock) {
            view = new View(root, event.index());
            history.add(event);
            watchers.publish(event, existed);
        }
        return new V2Outcome.Success(event);
    }

    private V2Outcome recordStats(V2Action action, V2Outcome outcome) {
        stats.count(action, outcome);
        return outcome;
    }

    private V2Outcome readOnlyError() {
        return refuse(V2Error.Code.ROOT_IS_READ_ONLY, "/");
    }

    private V2Outcome refuse(V2Error.Code code, String detail) {
        return new V2Outcome.Refused(error(code, detail));
    }

    private V2Error error(V2Error.Code code, String detail) {
        return new V2Error(code, detail, index());
    }

    // Proposals

    /// Returns the SYNC request, which makes all members delete the keys that have expired by the leader's clock.
    ///
    /// @param requestId the request ID, on which no proposer waits
    public static Request sync(long requestId, long nowUnixNanos) {
        return request(requestId, "SYNC").setTime(nowUnixNanos).build();
    }

    /// Returns a request with only its ID and method filled in. All non-optional fields are set explicitly: Go
    /// never omits them, and members recognize a v2 request by fields that a v3 request cannot have.
    ///
    /// @param requestId the ID on which the proposer waits
    public static Request.Builder request(long requestId, String method) {
        return Request.newBuilder()
                .setID(requestId)
                .setMethod(method)
                .setPath("")
                .setVal("")
                .setDir(false)
                .setPrevValue("")
                .setPrevIndex(0)
                .setExpiration(0)
                .setWait(false)
                .setSince(0)
                .setRecursive(false)
                .setSorted(false)
                .setQuorum(false)
                .setTime(0)
                .setStream(false);
    }

    // Snapshots

    /// Encodes the whole state for a raft snapshot.
    public byte[] save() {
        return V2Json.write(new V2Json.State(view.root, history, view.index, stats));
    }

    /// Replaces the whole state with a saved one, or leaves it unchanged if that is malformed. Expires no keys.
    /// Ends all watchers, because they may have missed events.
    ///
    /// @throws V2FormatException if the bytes are not the JSON of a v2 store
    public void recover(byte[] json) throws V2FormatException {
        var state = V2Json.read(json);
        var root = state.root().withExpiration(null);
        synchronized (lock) {
            view = new View(root, state.index());
            history.replace(
                    state.history().events(),
                    state.history().front(),
                    state.history().lastIndex());
            watchers.endAll();
        }
        stats.replace(state.stats());
        expirations.clear();
        root.walk(node -> {
            if (node.expiration != null) {
                expirations.add(node);
            }
        });
    }
}
