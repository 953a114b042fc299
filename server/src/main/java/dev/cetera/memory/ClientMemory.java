package dev.cetera.memory;

import java.util.function.LongSupplier;

/// The memory budgets that all calls of one kind of port share. Long-lived calls have their own, because they would
/// otherwise lock out short ones indefinitely. Thread-safe.
///
/// @param requests for request messages, from their first byte until they are answered, and for short calls
/// @param streams for calls that stay open as long as their client wants
/// @param chunks for the chunks of streamed responses that a single large key-value makes oversized
public record ClientMemory(MemoryBudget requests, MemoryBudget streams, MemoryBudget chunks) {
    /// The objects of a short call, without its metadata and messages.
    public static final long CALL_BYTES = 2 << 10;

    /// The objects of a long-lived call, without its metadata and messages.
    public static final long STREAM_BYTES = 4 << 10;

    /// The objects of one header, without its name and value.
    public static final long HEADER_BYTES = 32;

    /// One parsed message, which may take as little as two bytes on the wire.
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
