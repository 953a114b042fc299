package dev.cetera.lab.model;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Computes etcd's HashKV from its definition: a checksum of all changes in order, in their backend encoding. At or
/// below the compacted revision, only the newest change of each live key is included.
final class KeysHash {
    private record Change(long main, long sub, Event event) {}

    private KeysHash() {}

    static @Nullable Integer of(RevisionState revisionState, long compactRevision) {
        var newestByKey = new HashMap<ByteString, Change>();
        var changes = changes(revisionState, newestByKey);
        if (compactRevision >= 0 && revisionState.keys().size() == 0) {
            return null;
        }
        var crc = new CRC32C();
        crc.update("key".getBytes(StandardCharsets.US_ASCII));
        for (var change : changes) {
            if (change.main() > compactRevision || isKept(change, newestByKey)) {
                add(crc, change);
            }
        }
        return (int) crc.getValue();
    }

    private static List<Change> changes(RevisionState revisionState, Map<ByteString, Change> newestByKey) {
        var states = new ArrayList<RevisionState>();
        for (var state = revisionState; state != null; state = state.previous()) {
            states.add(state);
        }
        var changes = new ArrayList<Change>();
        for (var state : states.reversed()) {
            for (int sub = 0; sub < state.events().size(); sub++) {
                var change = new Change(state.revision(), sub, state.events().get(sub));
                changes.add(change);
                newestByKey.put(change.event().getKv().getKey(), change);
            }
        }
        return changes;
    }

    private static boolean isKept(Change change, Map<ByteString, Change> newestByKey) {
        return change.event().getType() == Event.EventType.PUT
                && change.equals(newestByKey.get(change.event().getKv().getKey()));
    }

    private static void add(CRC32C crc, Change change) {
        boolean deletion = change.event().getType() == Event.EventType.DELETE;
        var kv = change.event().getKv();
        var key = ByteBuffer.allocate(deletion ? 18 : 17)
                .putLong(change.main())
                .put((byte) '_')
                .putLong(change.sub());
        if (deletion) {
            key.put((byte) 't');
        }
        crc.update(key.flip());
        crc.update((deletion ? KeyValue.newBuilder().setKey(kv.getKey()).build() : kv).toByteArray());
    }
}
