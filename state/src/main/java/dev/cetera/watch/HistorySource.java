package dev.cetera.watch;

import dev.cetera.mvcc.History;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RevisionChanges;
import dev.cetera.mvcc.Store;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// The read access to the store that watches need. Thread-safe; no call waits for the applier or blocks it.
public interface HistorySource {
    /// Returns the store's compact revision; -1 if it was never compacted.
    long compactRevision();

    /// See [Store#history].
    Outcome<History> history(long fromRevision, History.Limits limits) throws IOException;

    /// See [Store#changes].
    Outcome<RevisionChanges> changes(long revision, KeyRange range) throws IOException;

    /// See [Store#firstChange].
    long firstChange(KeyRange range, long fromRevision, int maxKeys) throws IOException;

    /// Returns the version of a key that precedes the given one; null if there was none or it is compacted.
    @Nullable
    KeyValue previousKv(KeyValue kv) throws IOException;

    /// See [dev.cetera.mvcc.RetainedHistory#retainFrom].
    default void retainFrom(long revision) {}

    /// Returns a source that also reads the retained revisions.
    default HistorySource withRetained() {
        return this;
    }

    /// Returns whether this source can read a revision regardless of [#compactRevision].
    default boolean retains(long revision) {
        return false;
    }

    static HistorySource of(Store store) {
        return new HistorySource() {
            @Override
            public void retainFrom(long revision) {
                store.retainedHistory().retainFrom(revision);
            }

            @Override
            public HistorySource withRetained() {
                return new RetainedSource(store);
            }

            @Override
            public long compactRevision() {
                return store.view().compactRevision();
            }

            @Override
            public Outcome<History> history(long fromRevision, History.Limits limits) throws IOException {
                return store.history(fromRevision, limits);
            }

            @Override
            public Outcome<RevisionChanges> changes(long revision, KeyRange range) throws IOException {
                return store.changes(revision, range.key(), range.rangeEnd());
            }

            @Override
            public long firstChange(KeyRange range, long fromRevision, int maxKeys) throws IOException {
                return store.firstChange(range.key(), range.rangeEnd(), fromRevision, maxKeys);
            }

            @Override
            public @Nullable KeyValue previousKv(KeyValue kv) throws IOException {
                return store.previousKv(kv);
            }
        };
    }
}
