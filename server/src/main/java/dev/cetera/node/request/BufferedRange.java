package dev.cetera.node.request;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.apply.ResponseMemoryBudget;
import dev.cetera.node.Callback;
import dev.cetera.node.StreamedRange;
import dev.cetera.schema.KeyValue;
import java.util.List;

/// A [StreamedRange] over a result that is held in memory because it had to be sorted. Guarded by its own lock.
final class BufferedRange implements StreamedRange {
    private final int number;
    private final long bytes;

    @GuardedBy("this")
    private List<KeyValue> remaining;

    @GuardedBy("this")
    private final ResponseMemoryBudget.Reservation reservation;

    /// Creates a range over `kvs`.
    ///
    /// @param reservation the heap reservation for `kvs`, closed with this range
    BufferedRange(List<KeyValue> kvs, ResponseMemoryBudget.Reservation reservation) {
        this.number = kvs.size();
        this.bytes = kvs.stream().mapToLong(KeyValue::listedBytes).sum();
        this.remaining = kvs;
        this.reservation = reservation;
    }

    @Override
    public long number() {
        return number;
    }

    @Override
    public long bytes() {
        return bytes;
    }

    @Override
    public void next(long most, Callback<List<KeyValue>> callback) {
        callback.done(nextChunk(most));
    }

    @Override
    public void all(Callback<List<KeyValue>> callback) {
        callback.done(nextChunk(Long.MAX_VALUE));
    }

    private synchronized List<KeyValue> nextChunk(long most) {
        int end = 0;
        for (long taken = 0; taken < most && end < remaining.size(); end++) {
            taken += remaining.get(end).listedBytes();
        }
        var chunk = remaining.subList(0, end);
        remaining = remaining.subList(end, remaining.size());
        if (remaining.isEmpty()) {
            close();
        }
        return chunk;
    }

    @Override
    public synchronized void close() {
        remaining = List.of();
        reservation.close();
    }
}
