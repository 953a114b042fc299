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
    private final int number;
    private final int valueBytes;
    private int next;
    public final AtomicLong given = new AtomicLong();
    public final CompletableFuture<Void> closed = new CompletableFuture<>();
    public volatile boolean broken;
    /// Runs the callback that receives each batch.
    public volatile Executor handing = Runnable::run;

    public LazyValues(int number, int valueBytes) {
        this.number = number;
        this.valueBytes = valueBytes;
    }

    public KeyValue at(int i) {
        return KeyValue.put(
                String.format("k%07d", i).getBytes(StandardCharsets.US_ASCII), 2, 2, 1, new byte[valueBytes], 0);
    }

    @Override
    public long number() {
        return number;
    }

    @Override
    public long bytes() {
        return (long) number * at(0).listedBytes();
    }

    @Override
    public void next(long bytes, Callback<List<KeyValue>> callback) {
        var piece = new ArrayList<KeyValue>();
        for (long taken = 0; taken < bytes && next < number && !closed.isDone() && !broken; next++) {
            var kv = at(next);
            taken += kv.listedBytes();
            piece.add(kv);
        }
        given.addAndGet(piece.stream().mapToLong(KeyValue::listedBytes).sum());
        handing.execute(() -> callback.done(piece));
    }

    @Override
    public void all(Callback<List<KeyValue>> callback) {
        callback.done(IntStream.range(0, number).mapToObj(this::at).toList());
    }

    @Override
    public void close() {
        closed.complete(null);
    }
}
