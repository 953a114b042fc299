package dev.cetera.memory;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.heap.HeapPool;
import dev.cetera.heap.HeapShare;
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

    /// Returns the budgets of the [HeapPlan] for client ports.
    public static ClientMemory ofHeap() {
        return of(Budget.REQUESTS, Budget.STREAMS, Budget.CHUNKS);
    }

    /// Returns the budgets of the [HeapPlan] for gRPC calls on peer ports.
    public static ClientMemory forPeers() {
        return of(Budget.PEER_REQUESTS, Budget.PEER_STREAMS, Budget.PEER_CHUNKS);
    }

    private static ClientMemory of(Budget requests, Budget streams, Budget chunks) {
        var plan = HeapPlan.CURRENT;
        return of(plan.newShare(requests), plan.newShare(streams), plan.newShare(chunks), System::nanoTime);
    }

    /// Returns budgets of fixed sizes.
    public static ClientMemory of(long requestBytes, long streamBytes, long chunkBytes, LongSupplier nanos) {
        return of(HeapShare.fixed(requestBytes), HeapShare.fixed(streamBytes), HeapShare.fixed(chunkBytes), nanos);
    }

    private static ClientMemory of(HeapShare requests, HeapShare streams, HeapShare chunks, LongSupplier nanos) {
        return new ClientMemory(
                new MemoryBudget(requests, nanos, new RefusalLog("requests in progress", "send fewer at once", nanos)),
                new MemoryBudget(streams, nanos, new RefusalLog("open streams", "open fewer", nanos)),
                new MemoryBudget(chunks, nanos, new RefusalLog("unsent large values", "read fewer at once", nanos)));
    }

    /// Makes the budgets borrow from a pool.
    public void join(HeapPool pool) {
        requests.join(pool);
        streams.join(pool);
        chunks.join(pool);
    }
}
