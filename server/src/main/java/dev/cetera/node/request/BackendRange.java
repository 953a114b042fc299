package dev.cetera.node.request;

import dev.cetera.mvcc.RangeCursor;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.CallOrigin;
import dev.cetera.node.Callback;
import dev.cetera.node.StreamedRange;
import dev.cetera.schema.KeyValue;
import java.util.List;

/// A [StreamedRange] that reads from the store. Thread-safe: the underlying cursor has its own lock.
record BackendRange(RangeCursor cursor, BlockingExecutor executor, CallOrigin origin) implements StreamedRange {
    @Override
    public long kvCount() {
        return cursor.kvCount();
    }

    @Override
    public long bytes() {
        return cursor.bytes();
    }

    @Override
    public int maxKvBytes() {
        return cursor.maxKvBytes();
    }

    @Override
    public void readNext(long bytes, Callback<List<KeyValue>> callback) {
        executor.continueScan(origin, callback, () -> {
            var chunk = cursor.next(bytes);
            return () -> callback.onSuccess(chunk);
        });
    }

    @Override
    public void readAll(Callback<List<KeyValue>> callback) {
        executor.runInline(callback, () -> callback.onSuccess(cursor.next(Long.MAX_VALUE)));
    }

    @Override
    public void close() {
        cursor.close();
    }
}
