package dev.cetera.version;

import java.util.Collection;
import java.util.Collections;
import org.jspecify.annotations.Nullable;

/// The rules by which members agree on a cluster version.
public final class VersionPolicy {
    /// The lowest cluster version that a member serves. A new cluster starts with it when a member does not respond.
    public static final Version MIN_CLUSTER = new Version(3, 0, 0);

    private VersionPolicy() {}

    /// Returns the highest cluster version that all of the releases support.
    ///
    /// @param releases a non-empty collection
    public static Version commonVersion(Collection<Version> releases) {
        return lowest(releases).withoutPatch();
    }

    /// Returns the lowest of the releases, which must not be empty.
    public static Version lowest(Collection<Version> releases) {
        return Collections.min(releases, Version.ORDER);
    }

    /// Returns the cluster version that the leader should propose.
    ///
    /// @param common the [common version][#commonVersion] of all members
    /// @param downgradeTarget null unless a downgrade is enabled
    /// @return null if the version should not change
    public static @Nullable Version nextClusterVersion(
            Version current, Version common, @Nullable Version downgradeTarget) {
        if (downgradeTarget != null) {
            boolean ready = Feature.DOWNGRADE.in(current) && common.equals(current);
            return ready && downgradeTarget.equals(previousMinor(current)) ? downgradeTarget : null;
        }
        if (Feature.FOLLOW_OLDER_MEMBER.in(current) && common.equals(previousMinor(current))) {
            return common;
        }
        return current.isBefore(common) ? common : null;
    }

    /// Returns the previous minor version, which is the only valid downgrade target.
    public static Version previousMinor(Version cluster) {
        return new Version(cluster.major(), cluster.minor() - 1, 0);
    }

    /// Returns the next minor version.
    public static Version nextMinor(Version cluster) {
        return new Version(cluster.major(), cluster.minor() + 1, 0);
    }

    /// Whether a cluster has a version other than the provisional one.
    public static boolean isDecided(@Nullable Version cluster) {
        return cluster != null && !cluster.equals(MIN_CLUSTER);
    }

    /// Returns whether etcd at the new cluster version may reject or misread entries written before the change.
    public static boolean changesLogFormat(Version from, Version to) {
        return to.isBefore(from) || (isDecided(from) && from.isBefore(to) && Releases.OLDEST.isBefore(to));
    }

    /// Returns the later of two versions. The first may be null.
    public static Version max(@Nullable Version first, Version second) {
        return first == null || first.isBefore(second) ? second : first;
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
