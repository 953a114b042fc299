package dev.cetera.http;

import dev.cetera.node.Callback;
import dev.cetera.node.StreamedRange;
import dev.cetera.schema.KeyValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/// Values numbered from 0, generated on demand.
public final class LazyValues implements StreamedRange {
    private final int count;
    private final int valueBytes;
    private int nextIndex;
    public final AtomicLong producedBytes = new AtomicLong();
    public final CompletableFuture<Void> closed = new CompletableFuture<>();
    public volatile boolean failing;
    /// Runs the callback that receives each batch.
    public volatile Executor callbackExecutor = Runnable::run;

    public LazyValues(int count, int valueBytes) {
        this.count = count;
        this.valueBytes = valueBytes;
    }

    public KeyValue keyValueAt(int i) {
        return KeyValue.put(
                String.format("k%07d", i).getBytes(StandardCharsets.US_ASCII), 2, 2, 1, new byte[valueBytes], 0);
    }

    @Override
    public long kvCount() {
        return count;
    }

    @Override
    public long bytes() {
        return (long) count * keyValueAt(0).repeatedFieldBytes();
    }

    @Override
    public void readNext(long bytes, Callback<List<KeyValue>> callback) {
        var batch = new ArrayList<KeyValue>();
        for (long batchBytes = 0;
                batchBytes < bytes && nextIndex < count && !closed.isDone() && !failing;
                nextIndex++) {
            var kv = keyValueAt(nextIndex);
            batchBytes += kv.repeatedFieldBytes();
            batch.add(kv);
        }
        producedBytes.addAndGet(
                batch.stream().mapToLong(KeyValue::repeatedFieldBytes).sum());
        callbackExecutor.execute(() -> callback.onSuccess(batch));
    }

    @Override
    public void readAll(Callback<List<KeyValue>> callback) {
        callback.onSuccess(IntStream.range(0, count).mapToObj(this::keyValueAt).toList());
    }

    @Override
    public void close() {
        closed.complete(null);
    }
}
