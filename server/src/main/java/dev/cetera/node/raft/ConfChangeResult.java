package dev.cetera.node.raft;

import dev.cetera.cluster.Membership;
import dev.cetera.cluster.MembershipRefusal;

/// The outcome of a membership change after this member has applied it.
public sealed interface ConfChangeResult {
    /// The change took effect.
    ///
    /// @param membership the membership after the change
    record Applied(Membership membership) implements ConfChangeResult {}

    /// Every member rejected the change, and the membership is unchanged.
    record Rejected(MembershipRefusal reason) implements ConfChangeResult {}
}
