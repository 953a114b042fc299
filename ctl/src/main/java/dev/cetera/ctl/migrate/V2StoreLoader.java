package dev.cetera.ctl.migrate;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cetera.cluster.Members;
import dev.cetera.disk.Disk;
import dev.cetera.entry.EntryPayload;
import dev.cetera.raft.Entry;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.RaftCodec;
import dev.cetera.v2.V2FormatException;
import dev.cetera.v2.V2Node;
import dev.cetera.v2.V2Outcome;
import dev.cetera.v2.V2Store;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/// The v2 store, rebuilt from a member's latest snapshot and the committed entries after it.
///
/// @param nodes the keys and directories, each directory followed by its contents, with paths as v2 clients write them
/// @param index the index of the last committed entry
/// @param lastV3Index the index of the last committed entry that changes v3 keys; 0 if the log has none
public record V2StoreLoader(List<V2Node> nodes, long index, long lastV3Index) {
    public V2StoreLoader {
        nodes = List.copyOf(nodes);
    }

    /// Returns whether the store has only the root directory.
    public boolean isEmpty() {
        return nodes.size() <= 1;
    }

    /// Reads the snapshot and the WAL without modifying them.
    ///
    /// @param unixNanos the time from which remaining TTLs are computed
    public static V2StoreLoader read(Disk disk, Path snapDirectory, Path walDirectory, long unixNanos)
            throws IOException {
        var store = new V2Store();
        var members = new Members(store);
        long index = 0;
        long lastV3 = 0;
        try {
            var log = MemberLog.read(disk, snapDirectory, walDirectory);
            var snapshot = log.snapshot();
            if (snapshot != null) {
                store.recover(snapshot.data());
                members.load();
                index = snapshot.meta().index();
            }
            var replay = log.replay();
            for (var entry : replay.entries()) {
                // The stored commit index can lag, but the whole log of a sole voter is committed.
                if (entry.index() > replay.hardState().commit()
                        && !members.current()
                                .confState()
                                .voters()
                                .equals(List.of(replay.metadata().nodeId()))) {
                    break;
                }
                if (apply(entry, store, members, unixNanos)) {
                    lastV3 = entry.index();
                }
                index = entry.index();
            }
        } catch (V2FormatException | MalformedException e) {
            throw new IOException(e.getMessage(), e);
        }
        return new V2StoreLoader(nodes(store, unixNanos), index, lastV3);
    }

    /// Applies an entry to the store and the membership. Returns true for a v3 request, which is not applied here.
    static boolean apply(Entry entry, V2Store store, Members members, long unixNanos)
            throws InvalidProtocolBufferException, MalformedException, V2FormatException {
        switch (entry.type()) {
            case CONF_CHANGE -> {
                var _ = members.apply(RaftCodec.decodeConfChange(entry.data()));
            }
            case CONF_CHANGE_V2 -> {
                // Ignored: membership does not affect keys, and only clusters without v2 keys use ConfChangeV2.
            }
            case NORMAL -> {
                switch (EntryPayload.decode(entry.data())) {
                    case EntryPayload.Empty() -> {}
                    case EntryPayload.V3 _ -> {
                        return true;
                    }
                    case EntryPayload.V2(var request) -> {
                        if (members.apply(request) == null) {
                            var _ = store.apply(request, unixNanos);
                        }
                    }
                }
            }
        }
        return false;
    }

    private static List<V2Node> nodes(V2Store store, long unixNanos) {
        var result = new ArrayList<V2Node>();
        var stack = new ArrayDeque<V2Node>();
        if (store.get(V2Store.KEYS_PREFIX, V2Store.Depth.TREE, unixNanos) instanceof V2Outcome.Success(var event)) {
            stack.push(event.node());
        }
        while (!stack.isEmpty()) {
            var node = stack.pop();
            result.add(withClientPath(node));
            if (node.nodes() != null) {
                node.nodes().reversed().forEach(stack::push);
            }
        }
        return result;
    }

    private static V2Node withClientPath(V2Node node) {
        var path = node.key().substring(V2Store.KEYS_PREFIX.length());
        return new V2Node(
                path.isEmpty() ? "/" : path,
                node.value(),
                node.dir(),
                node.expiration(),
                node.ttlSeconds(),
                null,
                node.modifiedIndex(),
                node.createdIndex());
    }
}
