package dev.cetera.version;

import java.util.Arrays;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The feature table: every behavior that depends on an etcd version, and the versions that have it.
///
/// Each group says which version to pass to [#in]. What is proposed and how it is applied must depend on the cluster
/// version alone, because that is replicated: all members then reach the same result for the same entry.
@SuppressWarnings("ImmutableEnumChecker") // the predicates capture only versions
public enum Feature {
    // ---- by cluster version ----

    /// Nested transactions, and comparisons of ranges and leases. etcd 3.2 would apply a different transaction.
    NESTED_TXN(since("3.3.0")),

    /// The CORRUPT alarm. etcd 3.2 would go on writing while the other members stop.
    CORRUPT_ALARM(since("3.3.0")),

    /// Non-voting members.
    LEARNERS(since("3.4.0")),

    /// Permissions on the keys of a lease are not checked at apply time. An etcd 3.2 leader expires leases without a
    /// user name, so a member that checked them would keep keys that the others delete.
    UNCHECKED_LEASE_KEYS(since("3.2.0").and(before("3.3.0"))),

    // ---- by the release of a peer ----

    /// The peer protocol that this program speaks.
    PEER_PROTOCOL(since("3.0.0")),

    /// The `message` and `msgappv2` streams.
    PEER_STREAMS(since("2.1.0").and(before("2.4.0")).or(since("3.0.0"))),

    /// Leases with a negative ID, or the largest one, survive a restart.
    ALL_LEASE_IDS_RESTORED(since("3.4.20", "3.5.3")),

    /// A permission whose key range is empty is certain to be accepted at apply time. Later releases may reject it,
    /// and their auth revision then falls behind.
    EMPTY_PERMISSION_RANGE(before("3.4.0"));

    private final Predicate<Version> versions;

    Feature(Predicate<Version> versions) {
        this.versions = versions;
    }

    /// Whether a version has this feature. An unknown version, such as that of a new cluster, has none.
    public boolean in(@Nullable Version version) {
        return version != null && versions.test(version);
    }

    /// @param firstReleases the first patch release of each minor line that has the feature, in ascending order; lines
    ///     after the last one have it from their first release
    private static Predicate<Version> since(String... firstReleases) {
        var firsts = Arrays.stream(firstReleases).map(Feature::version).toList();
        var last = firsts.get(firsts.size() - 1);
        return version -> !version.isBefore(last)
                || firsts.stream()
                        .anyMatch(first ->
                                first.withoutPatch().equals(version.withoutPatch()) && !version.isBefore(first));
    }

    private static Predicate<Version> before(String release) {
        return since(release).negate();
    }

    private static Version version(String text) {
        return Objects.requireNonNull(Version.parse(text), text);
    }
}
