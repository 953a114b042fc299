package dev.cetera.mvcc;

import dev.cetera.scan.ScanAbortedException;
import dev.cetera.scan.ScanMeter;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.jspecify.annotations.Nullable;

/// Keeps compacted revisions readable for the watchers that the member has delayed. A compaction that passes the first
/// revision that they need pins the store as it was just before. It then proceeds as usual, so the backend's contents
/// and all other readers are unaffected.
///
/// The reads are those of [Store], and use the store itself for a revision that is not retained. Thread-safe.
public final class RetainedHistory {
    /// The store before the compaction at `lastRevision`, with all changes from `firstRevision` on.
    private record Segment(long firstRevision, long lastRevision, ReadPin pin) {}

    private final Store store;

    /// Oldest first.
    private final Deque<Segment> segments = new ConcurrentLinkedDeque<>();

    private volatile long firstNeededRevision = Long.MAX_VALUE;

    RetainedHistory(Store store) {
        this.store = store;
    }

    /// Retains the revisions from this one on through later compactions, and releases the older ones.
    ///
    /// @param revision [Long#MAX_VALUE] for none
    public void retainFrom(long revision) {
        firstNeededRevision = revision;
        releaseBefore(revision);
    }

    void releaseBefore(long revision) {
        for (var iterator = segments.iterator(); iterator.hasNext(); ) {
            var segment = iterator.next();
            if (segment.lastRevision < revision || segment.pin.resources() == null) {
                iterator.remove();
                segment.pin.close();
            }
        }
    }

    /// Called by the applier before it publishes a compaction.
    void beforeCompaction(View view, long revision) {
        if (firstNeededRevision <= revision && view.index().retain()) {
            var pin = new ReadPin(store, ReadPin.Kind.HISTORY, view.openBackend(), view, view.compactRevision());
            segments.add(
                    new Segment(view.compactRevision(), revision, store.pins().add(pin)));
            releaseBefore(firstNeededRevision); // it may have advanced meanwhile
        }
    }

    public boolean has(long revision) {
        return find(revision) != null;
    }

    private @Nullable ReadPin find(long revision) {
        for (var segment : segments) {
            if (segment.firstRevision <= revision
                    && revision <= segment.lastRevision
                    && segment.pin.resources() != null) {
                return segment.pin;
            }
        }
        return null;
    }

    /// Returns null if the revision is not retained.
    private <T> @Nullable T read(long revision, Store.ViewFunction<@Nullable T> function) throws IOException {
        var pin = find(revision);
        try {
            return pin == null ? null : pin.<@Nullable T>read(() -> function.apply(pin.view()));
        } catch (ScanAbortedException _) {
            return null;
        }
    }

    private <T> Outcome<T> read(long revision, Store.Reader<T> retained, ScanMeter.Read<Outcome<T>> current)
            throws IOException {
        Outcome<T> result = read(revision, retained::read);
        if (result != null) {
            return result;
        }
        var outcome = current.run();
        // A compaction may have come between the two reads.
        result = outcome instanceof Outcome.Refused ? read(revision, retained::read) : null;
        return result == null ? outcome : result;
    }

    public Outcome<History> history(long fromRevision, History.Limits limits) throws IOException {
        return read(
                fromRevision,
                view -> {
                    var builder = new HistoryBuilder(view.revision(), limits);
                    try (var log = new RevisionLog(view, store, fromRevision)) {
                        while (log.next() && builder.add(log)) {}
                    }
                    return new Outcome.Success<>(builder.build());
                },
                () -> store.history(fromRevision, limits));
    }

    public Outcome<RevisionChanges> changes(long revision, byte[] key, byte[] end) throws IOException {
        var exclusiveEnd = RangeQuery.exclusiveEnd(key, end);
        return read(
                revision,
                view -> StoredRevision.open(store, view, revision, key, exclusiveEnd, view::compactRevision),
                () -> store.changes(revision, key, end));
    }

    public long firstChange(byte[] key, byte[] end, long fromRevision, int maxKeys) throws IOException {
        Long first = read(fromRevision, view -> view.firstChange(key, end, fromRevision, maxKeys));
        return first != null ? first : store.firstChange(key, end, fromRevision, maxKeys);
    }

    public @Nullable KeyValue previousKv(KeyValue kv) throws IOException {
        var previous = store.previousKv(kv);
        return previous != null ? previous : read(kv.modRevision(), view -> view.previousKv(kv));
    }
}
