package dev.cetera.node.lease;

import dev.cetera.node.Callback;

/// What a renewal needs from raft. Thread-safe.
public interface Leadership {
    boolean isLeaderOf(long term);

    /// Returns whether this member and another are a quorum.
    boolean isQuorumWith(long memberId);

    /// Completes once a quorum has confirmed a leader after this call, without waiting for any entry to be applied.
    /// That leader is this member only if [#isLeaderOf] holds for one term both before the call and afterwards.
    void confirmLeader(Callback<Long> callback);

    /// Returns whether this leader has appended a revocation of the lease and not yet applied it. The result is valid
    /// only if [#isLeaderOf] holds afterwards.
    boolean hasUnappliedRevocation(long leaseId);

    /// Completes once every write that was acknowledged before this call is applied.
    void linearize(Callback<Long> callback);

    /// Completes once every entry that was committed before this call is applied, even one that is not acknowledged.
    void awaitCommitted(Callback<Long> callback);
}
