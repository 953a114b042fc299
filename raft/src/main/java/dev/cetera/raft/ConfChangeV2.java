package dev.cetera.raft;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A membership change in the format of etcd 3.4 and later. It is either a single change, or several that go through a
/// joint configuration (§6), in which decisions need a quorum of both the old and the new voters. etcd never proposes
/// this format, but its raft library supports it.
///
/// @param changes the individual changes; an empty list leaves a joint configuration
/// @param context application data, which is opaque to raft
public record ConfChangeV2(Transition transition, List<Single> changes, byte[] context) {
    /// The transition from the old configuration to the new one, in the order of raftpb's enum values.
    public enum Transition {
        /// Applies a single change directly, and several changes as [#JOINT_IMPLICIT] does.
        AUTO,
        /// Enters a joint configuration, which the leader leaves automatically once it is applied.
        JOINT_IMPLICIT,
        /// Enters a joint configuration, which the application must leave with another proposal.
        JOINT_EXPLICIT
    }

    /// A change that affects one member. Node ID 0 makes it a no-op.
    public record Single(ConfChange.Type type, long nodeId) {}

    /// The change that leaves a joint configuration.
    public static final ConfChangeV2 LEAVE_JOINT = new ConfChangeV2(Transition.AUTO, List.of(), Entry.NO_DATA);

    /// A no-op, to be passed to [Raft#applyConfChange] when the state machine has rejected a change.
    public static final ConfChangeV2 NO_OP =
            new ConfChangeV2(Transition.AUTO, List.of(new Single(ConfChange.Type.UPDATE_NODE, 0)), Entry.NO_DATA);

    public ConfChangeV2 {
        changes = List.copyOf(changes);
    }

    /// Returns whether this change leaves a joint configuration.
    public boolean leavesJoint() {
        return transition == Transition.AUTO && changes.isEmpty();
    }

    /// Returns whether this change enters a joint configuration.
    public boolean entersJoint() {
        return transition != Transition.AUTO || changes.size() > 1;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ConfChangeV2(var thatTransition, var thatChanges, byte[] thatContext)
                && transition == thatTransition
                && changes.equals(thatChanges)
                && Arrays.equals(context, thatContext);
    }

    @Override
    public int hashCode() {
        return changes.hashCode() * 31 + transition.hashCode();
    }
}
