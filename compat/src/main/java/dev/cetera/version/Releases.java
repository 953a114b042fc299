package dev.cetera.version;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The etcd releases that Cetera can present: the last patch of each minor version from 3.3 to 3.7.
public final class Releases {
    /// All releases, in ascending order.
    public static final List<Version> ALL = List.of(
            new Version(3, 3, 27),
            new Version(3, 4, 45),
            new Version(3, 5, 37),
            new Version(3, 6, 18),
            new Version(3, 7, 5));

    /// The release of members of older clusters, and of a data directory that shows no other.
    public static final Version OLDEST = ALL.get(0);

    public static final Version NEWEST = ALL.get(ALL.size() - 1);

    private Releases() {}

    /// Returns the release that a member presents at a cluster version.
    ///
    /// @param fallback the result while the cluster has no version, or only the provisional one
    public static Version presentedAt(@Nullable Version cluster, Version fallback) {
        if (cluster == null || cluster.equals(VersionPolicy.MIN_CLUSTER)) {
            return fallback;
        }
        // Runs for every request, so it avoids a stream.
        var minor = cluster.withoutPatch();
        for (var release : ALL) {
            if (!release.isBefore(minor)) {
                return release;
            }
        }
        return NEWEST;
    }

    /// Returns the release whose rules apply to entries when the cluster has no etcd member.
    public static Version appliedAt(@Nullable Version cluster) {
        if (cluster == null) {
            return VersionPolicy.MIN_CLUSTER;
        }
        return cluster.isBefore(OLDEST.withoutPatch()) ? cluster : presentedAt(cluster, OLDEST);
    }

    /// Whether all releases that can be members at a cluster version agree on a feature.
    public static boolean allAgreeOn(Feature feature, @Nullable Version cluster) {
        var oldest = cluster == null ? VersionPolicy.MIN_CLUSTER : cluster;
        for (int minor = oldest.minor(); minor <= NEWEST.minor(); minor++) {
            for (int patch : new int[] {0, Integer.MAX_VALUE}) {
                if (feature.in(new Version(oldest.major(), minor, patch)) != feature.in(NEWEST)) {
                    return false;
                }
            }
        }
        return true;
    }

    /// Returns the oldest release that has a feature.
    public static Version oldestWith(Feature feature) {
        return ALL.stream().filter(feature::in).findFirst().orElseThrow();
    }

    /// Looks up a release by its minor version, such as `3.6`, or by the name `latest`.
    ///
    /// @return null if there is none
    public static @Nullable Version byName(String name) {
        return name.equals("latest")
                ? NEWEST
                : ALL.stream()
                        .filter(release -> release.shortText().equals(name))
                        .findFirst()
                        .orElse(null);
    }
}
