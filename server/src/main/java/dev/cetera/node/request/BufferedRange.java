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
    private List<KeyValue> left;

    @GuardedBy("this")
    private final ResponseMemoryBudget.Reservation reservation;

    /// Creates a range over `kvs`.
    ///
    /// @param reservation the heap reservation for `kvs`, closed with this range
    BufferedRange(List<KeyValue> kvs, ResponseMemoryBudget.Reservation reservation) {
        this.number = kvs.size();
        this.bytes = kvs.stream().mapToLong(KeyValue::listedBytes).sum();
        this.left = kvs;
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
        callback.done(take(most));
    }

    @Override
    public void all(Callback<List<KeyValue>> callback) {
        callback.done(take(Long.MAX_VALUE));
    }

    private synchronized List<KeyValue> take(long most) {
        int end = 0;
        for (long taken = 0; taken < most && end < left.size(); end++) {
            taken += left.get(end).listedBytes();
        }
        var piece = left.subList(0, end);
        left = left.subList(end, left.size());
        if (left.isEmpty()) {
            close();
        }
        return piece;
    }

    @Override
    public synchronized void close() {
        left = List.of();
        reservation.close();
    }
}
