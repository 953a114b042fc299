package dev.cetera.watch;

import dev.cetera.mvcc.Event;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.lang.ref.WeakReference;
import org.jspecify.annotations.Nullable;

/// One key's change, and the wire forms of it that have been asked for.
///
/// Shared: the change itself is immutable; its two forms are made on first use and published through volatile
/// fields (two threads may both make one, with equal content). The one with the previous value holds on to that, which
/// no [#weight] foresees: it is kept for as long as somebody is sent it.
final class Change {
    private final Event.Type type;
    private final KeyValue kv;
    private final byte[] key;
    private volatile @Nullable EncodedEvent plain;
    private volatile @Nullable WeakReference<EncodedEvent> withPrevious;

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

    /// Bytes that this change holds on to, roughly.
    long weight() {
        return 96L + key.length + kv.encoded().length;
    }

    /// The form of this change that a view shows. What was before is not told once it is compacted, whether or not
    /// somebody still has it: else it would depend on the garbage collector.
    EncodedEvent encoded(EventFilter eventFilter, HistorySource historySource) throws IOException {
        return eventFilter.previous() && kv.modRevision() > historySource.compacted()
                ? withPrevious(historySource)
                : plain();
    }

    private EncodedEvent plain() {
        var made = plain;
        if (made == null) {
            made = EncodedEvent.of(type, kv, null);
            plain = made;
        }
        return made;
    }

    private EncodedEvent withPrevious(HistorySource historySource) throws IOException {
        var kept = withPrevious;
        var made = kept == null ? null : kept.get();
        if (made == null) {
            made = EncodedEvent.of(type, kv, historySource.before(kv));
            withPrevious = new WeakReference<>(made);
        }
        return made;
    }
}
