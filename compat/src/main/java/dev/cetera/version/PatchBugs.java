package dev.cetera.version;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The patch releases of Go etcd with known bugs that lose data or make members diverge, and that a later patch of the
/// same minor version fixes.
public final class PatchBugs {
    /// The bug that a release has if it lacks the feature.
    private static final List<Map.Entry<Feature, String>> BUGS_BY_MISSING_FEATURE = List.of(
            Map.entry(Feature.ATOMIC_CONSISTENT_INDEX, "can lose an applied entry in a crash"),
            Map.entry(Feature.DURABLE_SINGLE_MEMBER, "can lose an acknowledged write as the only member"),
            Map.entry(Feature.IGNORES_OLD_DEFRAG_FILE, "can restore deleted keys after an interrupted defragmentation"),
            Map.entry(
                    Feature.DEFRAG_KEEPS_CONSISTENT_INDEX,
                    "can apply entries twice after a crash during a defragmentation"),
            Map.entry(
                    Feature.DEFRAG_EXCLUDES_SNAPSHOT,
                    "can corrupt its backend when a snapshot arrives during a defragmentation"),
            Map.entry(Feature.APPLIES_AUTH_ENTRIES_ONCE, "can apply auth changes twice after a restart"),
            Map.entry(Feature.RELOADS_PERMISSIONS, "loses permissions at a restart or snapshot"),
            Map.entry(Feature.TOLERATES_MISSING_USER_OPTIONS, "crashes at a password change of a user created by 3.3"),
            Map.entry(Feature.KEEPS_COMPACTED_REVISION, "can lower its revision after a crash during a compaction"),
            Map.entry(Feature.STORES_PROMOTIONS, "does not store the promotion of a learner in its backend"));

    /// The lowest patch releases from which etcd supports an upgrade to the next minor version.
    private static final List<Version> MIN_UPGRADE_RELEASES = List.of(new Version(3, 5, 32), new Version(3, 6, 11));

    private PatchBugs() {}

    /// Describes the bugs of a release. The releases that Cetera presents have none.
    public static List<String> of(Version release) {
        var lastPatch = Releases.byName(release.shortText());
        return BUGS_BY_MISSING_FEATURE.stream()
                .filter(row -> row.getKey().in(lastPatch) && !row.getKey().in(release))
                .map(Map.Entry::getValue)
                .toList();
    }

    /// Returns the patch release that a member should run before it is upgraded to `target`, or null if its current
    /// release is sufficient.
    public static @Nullable Version patchRequiredForUpgrade(Version release, Version target) {
        return MIN_UPGRADE_RELEASES.stream()
                .filter(minRelease ->
                        minRelease.withoutPatch().equals(release.withoutPatch()) && release.isBefore(minRelease))
                .filter(minRelease -> minRelease.isBefore(target.withoutPatch()))
                .findFirst()
                .orElse(null);
    }
}
