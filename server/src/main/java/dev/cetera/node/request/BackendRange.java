package dev.cetera.node.request;

import dev.cetera.mvcc.RangeCursor;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.Callback;
import dev.cetera.node.StreamedRange;
import dev.cetera.schema.KeyValue;
import java.util.List;

/// A [StreamedRange] that reads from the store. Thread-safe: the underlying cursor has its own lock.
record BackendRange(RangeCursor listing, BlockingExecutor work) implements StreamedRange {
    @Override
    public long number() {
        return listing.number();
    }

    @Override
    public long bytes() {
        return listing.bytes();
    }

    @Override
    public void next(long bytes, Callback<List<KeyValue>> callback) {
        work.later(callback, () -> callback.done(listing.next(bytes)));
    }

    @Override
    public void all(Callback<List<KeyValue>> callback) {
        work.now(callback, () -> callback.done(listing.next(Long.MAX_VALUE)));
    }

    @Override
    public void close() {
        listing.close();
    }
}
