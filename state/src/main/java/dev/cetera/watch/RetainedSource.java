package dev.cetera.watch;

import dev.cetera.mvcc.History;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RevisionChanges;
import dev.cetera.mvcc.Store;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Reads a store together with its [retained history][Store#retainedHistory]. Thread-safe.
record RetainedSource(Store store) implements HistorySource {
    @Override
    public long compactRevision() {
        return store.view().compactRevision();
    }

    @Override
    public boolean retains(long revision) {
        return store.retainedHistory().has(revision);
    }

    @Override
    public Outcome<History> history(long fromRevision, History.Limits limits) throws IOException {
        return store.retainedHistory().history(fromRevision, limits);
    }

    @Override
    public Outcome<RevisionChanges> changes(long revision, KeyRange range) throws IOException {
        return store.retainedHistory().changes(revision, range.key(), range.rangeEnd());
    }

    @Override
    public long firstChange(KeyRange range, long fromRevision, int maxKeys) throws IOException {
        return store.retainedHistory().firstChange(range.key(), range.rangeEnd(), fromRevision, maxKeys);
    }

    @Override
    public @Nullable KeyValue previousKv(KeyValue kv) throws IOException {
        return store.retainedHistory().previousKv(kv);
    }
}
