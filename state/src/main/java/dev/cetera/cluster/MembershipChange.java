package dev.cetera.cluster;

import dev.cetera.version.Version;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// What applying an entry did to the membership.
public sealed interface MembershipChange {
    /// For the backend; none where nothing has changed.
    default List<BucketWrite> writes() {
        return List.of();
    }

    record Added(Member member, List<BucketWrite> writes) implements MembershipChange {}

    /// A learner got its vote.
    record Promoted(Member member, List<BucketWrite> writes) implements MembershipChange {}

    record Removed(long id, List<BucketWrite> writes) implements MembershipChange {}

    /// Another set of peer URLs.
    record Updated(Member member, List<BucketWrite> writes) implements MembershipChange {}

    /// A member published its name and client URLs.
    record Published(Member member, List<BucketWrite> writes) implements MembershipChange {}

    /// A removed member published itself before it learned; nothing changed.
    record PublishedByRemoved(long id) implements MembershipChange {}

    /// The cluster agreed on a version.
    ///
    /// @param before null when the cluster had none
    record VersionSet(@Nullable Version before, Version version, List<BucketWrite> writes)
            implements MembershipChange {}

    /// A conditional change of the cluster version had no effect.
    record PreconditionFailed() implements MembershipChange {}

    /// A downgrade was enabled or has ended.
    record DowngradeSet(List<BucketWrite> writes) implements MembershipChange {}

    /// Nothing changed; raft must be told a change of nothing (node id 0).
    record Refused(MembershipRefusal why) implements MembershipChange {}
}
