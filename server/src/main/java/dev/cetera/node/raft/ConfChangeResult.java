package dev.cetera.node.raft;

import dev.cetera.cluster.Membership;
import dev.cetera.cluster.MembershipRefusal;

/// What became of a change of the membership, once it was applied here.
public sealed interface ConfChangeResult {
    /// It took place.
    ///
    /// @param now the members after it
    record Done(Membership now) implements ConfChangeResult {}

    /// All members refused it, and nothing has changed.
    record Refused(MembershipRefusal why) implements ConfChangeResult {}
}
