package dev.cetera.apply;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.cluster.MembershipRefusal;
import dev.cetera.mvcc.Compaction;
import dev.cetera.mvcc.Outcome;
import dev.cetera.raft.ConfChange;
import dev.cetera.raft.ConfChangeV2;
import dev.cetera.v2.V2Outcome;
import dev.cetera.version.Feature;
import org.jspecify.annotations.Nullable;

/// The effects of one applied entry that the caller of the state machine must act on.
public sealed interface ApplyResult {
    /// The entry was already applied before the last restart, or is a no-op.
    record NoOp() implements ApplyResult {}

    /// The entry was not applied, because its effect depends on releases that are not known yet. It must be passed
    /// again before any other entry.
    record Deferred(Feature feature) implements ApplyResult {}

    /// The entry was not applied, because it is too large for memory and the disk is full. It must be passed again
    /// before any other entry.
    record DiskFull(String cause) implements ApplyResult {}

    /// The first entry of a leader's term.
    record NewTerm(long term) implements ApplyResult {}

    /// A v3 request.
    ///
    /// @param id the request ID on which the proposer waits
    /// @param outcome has the response message, or a [DeferredResponse]
    /// @param overQuota whether the request exceeded the quota; the caller then proposes the NOSPACE alarm
    record Request(long id, Outcome<?> outcome, boolean overQuota) implements ApplyResult {}

    /// A request that concerns users and roles.
    ///
    /// @param id the request ID on which the proposer waits
    /// @param request the applied request; may contain a password
    record AuthRequest(long id, Outcome<? extends Message> outcome, InternalRaftRequest request)
            implements ApplyResult {}

    /// An accepted compaction.
    ///
    /// @param compaction the physical compaction, which the caller must run
    /// @param physical whether the response must wait until the physical compaction has finished
    record Compacting(long id, Outcome<? extends Message> outcome, Compaction compaction, boolean physical)
            implements ApplyResult {}

    /// A lease was revoked and its keys were deleted.
    record LeaseRevoked(long id, Outcome<? extends Message> outcome, long leaseId) implements ApplyResult {}

    /// The result of a v2 request. Such requests also carry member attributes and the cluster version.
    record V2Applied(long id, V2Outcome outcome) implements ApplyResult {}

    /// A v3 request that sets member attributes, the cluster version or the downgrade info.
    record ClusterRequest(long id, Outcome<? extends Message> outcome) implements ApplyResult {}

    /// A membership change.
    ///
    /// @param change the change to pass to raft: as committed, or with node ID 0 if it was rejected
    /// @param refusal the reason for the rejection, or null if the change was applied
    record ConfChangeApplied(ConfChange change, @Nullable MembershipRefusal refusal) implements ApplyResult {}

    /// Membership changes in the `ConfChangeV2` format of etcd 3.4 and later.
    ///
    /// @param change the change to pass to raft: as committed, or [ConfChangeV2#NO_OP] if it was rejected
    record ConfChangeV2Applied(ConfChangeV2 change) implements ApplyResult {}
}
