package dev.cetera.node.raft;

import dev.cetera.cluster.Membership;
import dev.cetera.cluster.MembershipRefusal;

/// The outcome of a membership change after this member has applied it.
public sealed interface ConfChangeResult {
    /// It took place.
    ///
    /// @param now the members after it
    record Done(Membership now) implements ConfChangeResult {}

    /// All members refused it, and nothing has changed.
    record Refused(MembershipRefusal why) implements ConfChangeResult {}
}
