package dev.cetera.cluster;

import dev.cetera.version.Version;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The effect of an applied entry on the membership.
public sealed interface MembershipChange {
    /// Returns the rows to write to the backend; empty if nothing changed.
    default List<BucketWrite> writes() {
        return List.of();
    }

    record Added(Member member, List<BucketWrite> writes) implements MembershipChange {}

    /// A learner was promoted to a voter.
    record Promoted(Member member, List<BucketWrite> writes) implements MembershipChange {}

    record Removed(long id, List<BucketWrite> writes) implements MembershipChange {}

    /// A member's peer URLs were updated.
    record Updated(Member member, List<BucketWrite> writes) implements MembershipChange {}

    /// A member published its name and client URLs.
    record Published(Member member, List<BucketWrite> writes) implements MembershipChange {}

    /// A member published its attributes before it learned of its removal; nothing changed.
    record PublishedByRemoved(long id) implements MembershipChange {}

    /// The cluster version was set.
    ///
    /// @param previous the previous version, or null if there was none
    record VersionSet(@Nullable Version previous, Version version, List<BucketWrite> writes)
            implements MembershipChange {}

    /// A conditional change of the cluster version had no effect.
    record PreconditionFailed() implements MembershipChange {}

    /// A downgrade was enabled or has ended.
    record DowngradeSet(List<BucketWrite> writes) implements MembershipChange {}

    /// The change was rejected. The caller must pass raft a no-op change (node ID 0).
    record Refused(MembershipRefusal reason) implements MembershipChange {}
}
