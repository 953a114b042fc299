package dev.cetera.node.request;

import dev.cetera.loop.TimeSource;
import dev.cetera.node.Callback;
import dev.cetera.node.StreamedRange;
import dev.cetera.schema.KeyValue;
import java.util.List;

/// Limits the total time of a [StreamedRange], so that a client that keeps reading slowly cannot hold backend pages or
/// heap indefinitely. As thread-safe as the range that it wraps.
///
/// @param startNanos the start time, by the same time source
record DeadlineRange(StreamedRange delegate, TimeSource time, long startNanos) implements StreamedRange {
    /// The base time allowed for any range, regardless of its size.
    private static final long BASE_TIMEOUT_NANOS = 600_000_000_000L;

    /// The additional time allowed per byte, which corresponds to 250 KB per second.
    private static final long NANOS_PER_BYTE = 4_000;

    @Override
    public long kvCount() {
        return delegate.kvCount();
    }

    @Override
    public long bytes() {
        return delegate.bytes();
    }

    @Override
    public void readNext(long bytes, Callback<List<KeyValue>> callback) {
        if (time.nanos() - startNanos > BASE_TIMEOUT_NANOS + bytes() * NANOS_PER_BYTE) {
            close();
        }
        delegate.readNext(bytes, callback);
    }

    @Override
    public void readAll(Callback<List<KeyValue>> callback) {
        delegate.readAll(callback);
    }

    @Override
    public void close() {
        delegate.close();
    }
}
