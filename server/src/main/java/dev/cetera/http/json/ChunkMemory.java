package dev.cetera.http.json;

import dev.cetera.apply.ResponseMemoryBudget;
import dev.cetera.heap.HeapSize;
import dev.cetera.memory.MemoryBudget;
import dev.cetera.memory.Reservation;
import java.util.concurrent.ScheduledExecutorService;

/// The memory of a unary response that arrives in chunks, of which a single key-value can make each one large. A call
/// holds two chunks at a time. It waits for the memory of both at once, so that calls never wait for each other's
/// second chunk. Confined to the event loop.
final class ChunkMemory {
    /// What a chunk reserves until its size is known. It suffices for any key-value under the default request limit.
    private static final long EXPECTED_CHUNK_BYTES = 1600 << 10;

    private final MemoryBudget budget;
    private final MemoryBudget.Account account;
    private final Reservation reservation;
    private final ScheduledExecutorService loop;
    private final Runnable onRejected;

    /// The heap of the latest chunk; 0 if it is small.
    private long latestBytes;

    private boolean admitted;

    /// @param onRejected fails the call, on the event loop
    ChunkMemory(MemoryBudget budget, ScheduledExecutorService loop, Runnable onRejected) {
        this.budget = budget;
        this.account = budget.open();
        this.reservation = account.reserve(() -> loop.execute(onRejected));
        this.loop = loop;
        this.onRejected = onRejected;
    }

    /// Runs `produce` once there is memory for the next chunk.
    ///
    /// @param remainingBytes the size of all further chunks
    void beforeChunk(long remainingBytes, Runnable produce) {
        if (!reservation.pin()) {
            return; // evicted, which fails the call
        }
        if (admitted || remainingBytes <= ResponseMemoryBudget.UNRESERVED_BYTES) {
            produce.run();
            return;
        }
        admitted = true;
        long bytes = budget.capToLimit(Math.min(HeapSize.ofArray(remainingBytes), 2 * EXPECTED_CHUNK_BYTES));
        if (reservation.admit(bytes)) {
            produce.run();
        } else {
            reservation.await(bytes, loop, granted -> (granted ? produce : onRejected).run());
        }
    }

    /// Accounts for a chunk that has arrived. Returns false if the call must be refused.
    boolean onChunkReceived(int length) {
        long previousBytes = latestBytes;
        latestBytes = length > ResponseMemoryBudget.UNRESERVED_BYTES ? HeapSize.ofArray(length) : 0;
        if (previousBytes + latestBytes == 0) {
            reservation.shrinkTo(0);
            admitted = false;
        }
        reservation.unpin();
        return reservation.growTo(previousBytes + latestBytes);
    }

    void close() {
        reservation.release();
        account.close();
    }
}
