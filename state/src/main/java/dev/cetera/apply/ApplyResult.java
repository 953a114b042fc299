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
    /// It was applied before the last stop, or says nothing.
    record Nothing() implements ApplyResult {}

    /// The entry was not applied, because its effect depends on releases that are not known yet. It must be passed
    /// again before any other entry.
    record Deferred(Feature feature) implements ApplyResult {}

    /// The first entry of a leader's term.
    record NewTerm(long term) implements ApplyResult {}

    /// A request of the v3 API.
    ///
    /// @param id        under which its proposer waits
    /// @param overQuota it took more than the quota leaves: the shell proposes the alarm
    record Request(long id, Outcome<? extends Message> outcome, boolean overQuota) implements ApplyResult {}

    /// A request about users and roles.
    ///
    /// @param id      under which its proposer waits
    /// @param request as it was applied; may hold a password
    record Account(long id, Outcome<? extends Message> outcome, InternalRaftRequest request) implements ApplyResult {}

    /// A compaction was accepted.
    ///
    /// @param physicalHalf to be driven by the shell
    /// @param physical     the client's answer waits for its end
    record Compacting(long id, Outcome<? extends Message> outcome, Compaction physicalHalf, boolean physical)
            implements ApplyResult {}

    /// A lease and its keys are gone.
    record Revoked(long id, Outcome<? extends Message> outcome, long lease) implements ApplyResult {}

    /// The result of a v2 request. Such requests also carry member attributes and the cluster version.
    record V2Applied(long id, V2Outcome outcome) implements ApplyResult {}

    /// A v3 request that sets member attributes, the cluster version or the downgrade.
    record ClusterRequest(long id, Outcome<? extends Message> outcome) implements ApplyResult {}

    /// A change of the membership.
    ///
    /// @param change  for the raft machine: as committed, or about node 0 when it was refused
    /// @param refusal why, null when it was not
    record Configuration(ConfChange change, @Nullable MembershipRefusal refusal) implements ApplyResult {}

    /// Changes of the membership in the form of etcd 3.4 and later.
    ///
    /// @param change for the raft machine: as committed, or [ConfChangeV2#NOTHING] when it was refused
    record Reconfiguration(ConfChangeV2 change) implements ApplyResult {}
}
