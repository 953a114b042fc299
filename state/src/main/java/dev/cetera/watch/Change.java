package dev.cetera.watch;

import dev.cetera.mvcc.Event;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.lang.ref.WeakReference;
import org.jspecify.annotations.Nullable;

/// One change of one key, with its cached wire encodings.
///
/// Thread-safe: the change is immutable, and its two encodings are created lazily and published through volatile fields
/// (a race creates equal copies). The encoding with the previous value retains memory that [#heapBytes] does not count,
/// so it is held weakly and lives only while it is being sent.
final class Change {
    private final Event.Type type;
    private final KeyValue kv;
    private final byte[] key;
    private volatile @Nullable EncodedEvent withoutPrevKv;
    private volatile @Nullable WeakReference<EncodedEvent> withPrevKv;

    Change(Event event) {
        this.type = event.type();
        this.kv = event.kv();
        this.key = kv.key();
    }

    Event.Type type() {
        return type;
    }

    long revision() {
        return kv.modRevision();
    }

    byte[] key() {
        return key;
    }

    /// Returns the estimated heap size retained by this change.
    long heapBytes() {
        return 96L + key.length + kv.encoded().length;
    }

    /// Returns the encoding of this change for a filter. A compacted previous value is omitted even if it is still
    /// cached; otherwise the result would depend on the garbage collector.
    EncodedEvent encoded(EventFilter eventFilter, HistorySource historySource) throws IOException {
        return eventFilter.prevKv()
                        && !createsKey(type, kv)
                        && (kv.modRevision() > historySource.compactRevision()
                                || historySource.retains(kv.modRevision()))
                ? withPrevKv(historySource)
                : withoutPrevKv();
    }

    /// A new key has no previous value, even if the same transaction has deleted an older key of that name.
    static boolean createsKey(Event.Type type, KeyValue kv) {
        return type == Event.Type.PUT && kv.createRevision() == kv.modRevision();
    }

    private EncodedEvent withoutPrevKv() {
        var result = withoutPrevKv;
        if (result == null) {
            result = EncodedEvent.of(type, kv, null);
            withoutPrevKv = result;
        }
        return result;
    }

    private EncodedEvent withPrevKv(HistorySource historySource) throws IOException {
        var cached = withPrevKv;
        var result = cached == null ? null : cached.get();
        if (result == null) {
            result = EncodedEvent.of(type, kv, historySource.previousKv(kv));
            withPrevKv = new WeakReference<>(result);
        }
        return result;
    }
}
