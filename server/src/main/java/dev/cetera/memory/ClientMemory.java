package dev.cetera.memory;

import java.util.function.LongSupplier;

/// The memory budgets that all calls on one kind of port share. Long-lived calls have their own budget, because they
/// would otherwise starve short ones indefinitely. Thread-safe.
///
/// @param requests for request messages, from their first byte until the response, and for short calls
/// @param streams for calls that stay open as long as their client wants
/// @param chunks for chunks of streamed responses that are oversized because of a single large key-value
public record ClientMemory(MemoryBudget requests, MemoryBudget streams, MemoryBudget chunks) {
    /// The estimated heap overhead of a short call, excluding its metadata and messages.
    public static final long CALL_BYTES = 2 << 10;

    /// The estimated heap overhead of a long-lived call, excluding its metadata and messages.
    public static final long STREAM_BYTES = 4 << 10;

    /// The estimated heap overhead of one header, excluding its name and value.
    public static final long HEADER_BYTES = 32;

    /// The estimated heap overhead of one parsed message, which may take as little as two bytes on the wire.
    public static final long MESSAGE_BYTES = 96;

    /// Returns the budgets for this JVM's heap. A write in progress is held about twice, as a request and as an entry.
    public static ClientMemory ofHeap() {
        long heap = Runtime.getRuntime().maxMemory();
        return of(heap / 8, heap / 16, heap / 8, System::nanoTime);
    }

    public static ClientMemory of(long requestBytes, long streamBytes, long chunkBytes, LongSupplier nanos) {
        return new ClientMemory(
                new MemoryBudget(
                        requestBytes, nanos, new RefusalLog("requests in progress", "send fewer at once", nanos)),
                new MemoryBudget(streamBytes, nanos, new RefusalLog("open streams", "open fewer", nanos)),
                new MemoryBudget(
                        chunkBytes, nanos, new RefusalLog("unsent large values", "read fewer at once", nanos)));
    }
}
