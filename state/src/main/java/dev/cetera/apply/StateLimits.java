package dev.cetera.apply;

import dev.cetera.lease.LeaseLimits;
import dev.cetera.mvcc.StoreLimits;

/// Those of all parts of a [StateMachine]. Members of a cluster may have different ones. Immutable.
///
/// @param freeAnswerBytes up to which an answer takes nothing of the [ResponseMemoryBudget] that all share
/// @param memoryBytes the [StateMemory] usage above which a member proposes no further growth
public record StateLimits(StoreLimits store, LeaseLimits leases, long freeAnswerBytes, long memoryBytes) {
    /// A quarter of the heap, because the state exists twice while a snapshot from the leader is installed.
    private static final long MEMORY_BYTES = Runtime.getRuntime().maxMemory() / 4;

    public static final StateLimits DEFAULTS =
            new StateLimits(StoreLimits.DEFAULTS, LeaseLimits.DEFAULTS, ResponseMemoryBudget.FREE_BYTES);

    /// Uses the default memory limit.
    public StateLimits(StoreLimits store, LeaseLimits leases, long freeAnswerBytes) {
        this(store, leases, freeAnswerBytes, MEMORY_BYTES);
    }

    public StateLimits withMemoryBytes(long bytes) {
        return new StateLimits(store, leases, freeAnswerBytes, bytes);
    }

    public StateLimits withLeases(LeaseLimits other) {
        return new StateLimits(store, other, freeAnswerBytes, memoryBytes);
    }

    public StateLimits withStore(StoreLimits other) {
        return new StateLimits(other, leases, freeAnswerBytes, memoryBytes);
    }
}
