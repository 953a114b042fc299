package dev.cetera.apply;

import dev.cetera.lease.LeaseLimits;
import dev.cetera.mvcc.StoreLimits;

/// Those of all parts of a [StateMachine]. Members of a cluster may have different ones. Immutable.
///
/// @param freeAnswerBytes up to which an answer takes nothing of the [ResponseMemoryBudget] that all share
public record StateLimits(StoreLimits store, LeaseLimits leases, long freeAnswerBytes) {
    public static final StateLimits DEFAULTS =
            new StateLimits(StoreLimits.DEFAULTS, LeaseLimits.DEFAULTS, ResponseMemoryBudget.FREE_BYTES);

    public StateLimits withStore(StoreLimits other) {
        return new StateLimits(other, leases, freeAnswerBytes);
    }
}
