package dev.cetera.raft;

import java.util.List;

/// The members of a configuration. The last three components are used only in a joint configuration (etcd 3.4 and
/// later).
public record ConfState(
        List<Long> voters, List<Long> learners, List<Long> votersOutgoing, List<Long> learnersNext, boolean autoLeave) {
    public static final ConfState NONE = of(List.of());

    public ConfState {
        voters = List.copyOf(voters);
        learners = List.copyOf(learners);
        votersOutgoing = List.copyOf(votersOutgoing);
        learnersNext = List.copyOf(learnersNext);
    }

    public static ConfState of(List<Long> voters) {
        return new ConfState(voters, List.of(), List.of(), List.of(), false);
    }

    /// Returns the configuration after a committed change. A change for node ID 0 is a no-op.
    public ConfState with(ConfChange change) {
        return new Membership(this).with(change).conf();
    }

    /// Like [#with(ConfChange)], for a [ConfChangeV2].
    public ConfState with(ConfChangeV2 change) {
        return new Membership(this).with(change).conf();
    }

    /// Returns whether two members are a quorum, in both halves of a joint configuration.
    public boolean isQuorum(long first, long second) {
        return new Membership(this).isQuorum(first, second);
    }
}
