package dev.cetera.version;

import java.util.Collection;
import java.util.Collections;

/// The rules by which members agree on a cluster version.
public final class VersionPolicy {
    /// The lowest cluster version that a member serves. A new cluster starts with it when a member does not respond.
    public static final Version MIN_CLUSTER = new Version(3, 0, 0);

    private VersionPolicy() {}

    /// The highest version that all of these releases support.
    ///
    /// @param releases not empty
    public static Version commonVersion(Collection<Version> releases) {
        return Collections.min(releases, Version.ORDER).withoutPatch();
    }

    /// Whether going from one version to another is an upgrade.
    public static boolean isUpgrade(Version from, Version to) {
        return from.isBefore(to);
    }

    /// Whether a cluster is too old to be joined.
    public static boolean isTooOld(Version cluster) {
        return cluster.isBefore(MIN_CLUSTER);
    }

    /// Whether a cluster may use features that a member of the given release lacks.
    public static boolean isTooNew(Version cluster, Version release) {
        return release.withoutPatch().isBefore(cluster);
    }
}
