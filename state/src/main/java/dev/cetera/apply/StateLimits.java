package dev.cetera.apply;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.lease.LeaseLimits;
import dev.cetera.mvcc.StoreLimits;

/// The limits of all components of a [StateMachine]. They may differ between members. Immutable.
///
/// @param unreservedResponseBytes the size up to which a response of a transaction or a delete is built at once
/// @param sortBytes the most memory that one sorted range takes from the [ResponseMemoryBudget]
/// @param memoryBytes the [StateMemory] usage above which a member stops proposing requests that grow the state
public record StateLimits(
        StoreLimits store, LeaseLimits leases, long unreservedResponseBytes, long sortBytes, long memoryBytes) {
    private static final long MEMORY_BYTES = HeapPlan.CURRENT.bytes(Budget.STATE);

    public static final StateLimits DEFAULTS =
            new StateLimits(StoreLimits.DEFAULTS, LeaseLimits.DEFAULTS, ResponseMemoryBudget.UNRESERVED_BYTES);

    /// Uses the default memory limits.
    public StateLimits(StoreLimits store, LeaseLimits leases, long unreservedResponseBytes) {
        this(store, leases, unreservedResponseBytes, Long.MAX_VALUE, MEMORY_BYTES);
    }

    public StateLimits withMemoryBytes(long bytes) {
        return new StateLimits(store, leases, unreservedResponseBytes, sortBytes, bytes);
    }

    public StateLimits withSortBytes(long bytes) {
        return new StateLimits(store, leases, unreservedResponseBytes, bytes, memoryBytes);
    }

    public StateLimits withLeases(LeaseLimits leaseLimits) {
        return new StateLimits(store, leaseLimits, unreservedResponseBytes, sortBytes, memoryBytes);
    }

    public StateLimits withStore(StoreLimits storeLimits) {
        return new StateLimits(storeLimits, leases, unreservedResponseBytes, sortBytes, memoryBytes);
    }
}
