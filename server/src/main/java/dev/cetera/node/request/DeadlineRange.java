package dev.cetera.node.request;

import dev.cetera.loop.TimeSource;
import dev.cetera.node.Callback;
import dev.cetera.node.StreamedRange;
import dev.cetera.schema.KeyValue;
import java.util.List;

/// Limits the total time of a [StreamedRange], so that a client that keeps reading slowly cannot hold backend pages or
/// heap indefinitely. As thread-safe as the range that it wraps.
///
/// @param beganNanos the start time, by the same time source
record DeadlineRange(StreamedRange list, TimeSource time, long beganNanos) implements StreamedRange {
    /// The base time allowed for any range, regardless of its size.
    private static final long BASE_TIMEOUT_NANOS = 600_000_000_000L;

    /// The additional time allowed per byte, which corresponds to 250 KB per second.
    private static final long NANOS_PER_BYTE = 4_000;

    @Override
    public long number() {
        return list.number();
    }

    @Override
    public long bytes() {
        return list.bytes();
    }

    @Override
    public void next(long bytes, Callback<List<KeyValue>> callback) {
        if (time.nanos() - beganNanos > BASE_TIMEOUT_NANOS + bytes() * NANOS_PER_BYTE) {
            close();
        }
        list.next(bytes, callback);
    }

    @Override
    public void all(Callback<List<KeyValue>> callback) {
        list.all(callback);
    }

    @Override
    public void close() {
        list.close();
    }
}
