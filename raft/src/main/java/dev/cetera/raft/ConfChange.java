package dev.cetera.raft;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A membership change that affects one member.
///
/// @param id the proposer's request ID, or 0 for the bootstrap entries of a new cluster
/// @param nodeId the affected member; 0 makes the change a no-op
/// @param context the member's description, which is opaque to raft
public record ConfChange(long id, Type type, long nodeId, byte[] context) {
    /// The kind of change, in the order of raftpb's enum values.
    public enum Type {
        ADD_NODE,
        REMOVE_NODE,
        UPDATE_NODE,
        ADD_LEARNER
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ConfChange(long thatId, Type thatType, long thatNode, byte[] thatContext)
                && id == thatId
                && type == thatType
                && nodeId == thatNode
                && Arrays.equals(context, thatContext);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(id) ^ Long.hashCode(nodeId);
    }
}
