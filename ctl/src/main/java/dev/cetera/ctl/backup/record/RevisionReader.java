package dev.cetera.ctl.backup.record;

import java.util.Optional;
import java.util.OptionalLong;

/// Linearizable reads on the member whose events a [Follower] receives. Each throws an unchecked exception if the
/// member fails.
interface RevisionReader {
    /// The cluster's current revision.
    record Head(long clusterId, long revision) {}

    Head head();

    /// As [#head], but empty if the cluster has compacted beyond `revision`.
    Optional<Head> headUnlessCompacted(long revision);

    /// Counts the keys at a revision; empty if it is compacted.
    OptionalLong countKeys(long revision);
}
