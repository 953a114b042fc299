package dev.cetera.version;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The known ways in which a patch release of etcd applies entries differently from the last patch release of the
/// cluster version, whose rules Cetera follows.
public final class PatchDifferences {
    /// The behavior of a release that lacks the feature.
    private static final List<Map.Entry<Feature, String>> BEHAVIOR_BY_MISSING_FEATURE = List.of(
            Map.entry(Feature.CHECKS_NESTED_TXN, "does not check permissions in nested transactions"),
            Map.entry(
                    Feature.CHECKS_TXN_PUT_OPTIONS,
                    "does not check permissions for prev_kv and leases in transactions"),
            Map.entry(
                    Feature.SKIPS_LEASE_KEYS_FOR_ROOT, "rejects a lease revocation by root that races an auth change"),
            Map.entry(Feature.CHECKS_PERMISSIONS_UNDER_ALARM, "does not check permissions once an alarm is raised"),
            Map.entry(Feature.CHECKS_PERMISSION_RANGE, "accepts permissions with an empty key range"),
            Map.entry(Feature.COUNTS_NESTED_PUTS, "applies puts in nested transactions under NOSPACE"),
            Map.entry(Feature.TOLERATES_MISSING_USER_OPTIONS, "crashes at a password change of a user created by 3.3"),
            Map.entry(Feature.RELOADS_PERMISSIONS, "loses permissions at a restart or snapshot"),
            Map.entry(Feature.ATOMIC_CONSISTENT_INDEX, "can lose an applied entry in a crash"));

    private PatchDifferences() {}

    /// Returns the permission checks of a release that were added in patch releases. Members with different checks can
    /// diverge while authentication is enabled.
    public static List<Feature> permissionChecksOf(Version release) {
        return Stream.of(
                        Feature.CHECKS_NESTED_TXN,
                        Feature.CHECKS_TXN_PUT_OPTIONS,
                        Feature.SKIPS_LEASE_KEYS_FOR_ROOT,
                        Feature.CHECKS_PERMISSIONS_UNDER_ALARM,
                        Feature.CHECKS_PERMISSION_RANGE)
                .filter(feature -> feature.in(release))
                .toList();
    }

    /// Describes the differences of a peer. There are none below cluster version 3.4.
    public static List<String> of(Version peer, @Nullable Version cluster) {
        if (!Feature.CHECKS_NESTED_TXN.in(Releases.appliedAt(cluster))) {
            return List.of();
        }
        var referenceRelease = Releases.presentedAt(cluster, Releases.OLDEST);
        return BEHAVIOR_BY_MISSING_FEATURE.stream()
                .filter(row ->
                        row.getKey().in(referenceRelease) && !row.getKey().in(peer))
                .map(Map.Entry::getValue)
                .toList();
    }
}
