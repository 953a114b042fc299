package dev.cetera.apply;

import dev.cetera.version.Version;
import org.jspecify.annotations.Nullable;

/// Supplies the release by whose rules an entry is applied, for the few entries on which etcd's releases disagree.
@FunctionalInterface
public interface ReleaseSource {
    /// Always uses the cluster version. For clusters without etcd members, and for files that are read offline.
    ReleaseSource CLUSTER_VERSION = (_, fallback) -> fallback;

    /// Returns the release, or null if it is not known yet.
    ///
    /// @param requestId identifies the proposer
    /// @param fallback the release of the cluster version at that entry
    @Nullable
    Version releaseFor(long requestId, Version fallback);
}
