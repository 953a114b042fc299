package dev.cetera.usage;

import dev.cetera.api.ceterapb.Load;

/// The sums of the measures for one prefix or client. Not thread-safe.
final class Totals {
    /// The number of values in [#toArray].
    static final int MEASURE_COUNT = 5;

    long requests;
    long readBytes;
    long writtenBytes;
    long watchEvents;
    long nanos;

    long[] toArray() {
        return new long[] {requests, readBytes, writtenBytes, watchEvents, nanos};
    }

    /// Converts values in the order of [#toArray].
    static Load toLoad(long[] values) {
        return Load.newBuilder()
                .setRequests(values[0])
                .setReadBytes(values[1])
                .setWrittenBytes(values[2])
                .setWatchEvents(values[3])
                .setTimeNanos(values[4])
                .build();
    }
}
