package dev.cetera.version;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class FeatureTest {
    /// For each row, versions on both sides of every boundary: `+` has the feature, `-` does not.
    private static final Map<Feature, String> BOUNDARIES = Map.ofEntries(
            Map.entry(Feature.NESTED_TXN, "-3.2.0 +3.3.0 +3.7.0"),
            Map.entry(Feature.CORRUPT_ALARM, "-3.2.0 +3.3.0 +3.7.0"),
            Map.entry(Feature.ANY_ORIGIN_BY_DEFAULT, "-3.3.0 +3.4.0 +3.7.0"),
            Map.entry(Feature.SLOW_CALL_WARNING, "-3.3.0 +3.4.0 +3.7.0"),
            Map.entry(Feature.JSON_LOG_BY_DEFAULT, "-3.4.0 +3.5.0 +3.7.0"),
            Map.entry(Feature.PRE_VOTE_BY_DEFAULT, "-3.4.0 +3.5.0 +3.7.0"),
            Map.entry(Feature.SMALL_SNAPSHOT_COUNT, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.PERIODIC_COMPACTION_BY_DEFAULT, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.SAVED_TO_DISK_MESSAGE, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.LEARNERS, "-3.3.0 +3.4.0 +3.7.0"),
            Map.entry(Feature.UNCHECKED_LEASE_KEYS, "-3.0.0 -3.1.0 +3.2.0 -3.3.0"),
            Map.entry(Feature.MEMBER_BUCKET_REPAIR, "-3.3.0 +3.4.0 +3.7.0"),
            Map.entry(Feature.RAFT_META_KEYS, "-3.4.0 +3.5.0 +3.7.0"),
            Map.entry(Feature.FOLLOW_OLDER_MEMBER, "-3.4.0 +3.5.0 -3.6.0"),
            Map.entry(Feature.BACKEND_MEMBERSHIP, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.V3_MEMBERSHIP_ENTRIES, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.STORAGE_VERSION, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.DOWNGRADE, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.CONFIGURABLE_LEARNER_LIMIT, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.CATCH_UP_BEFORE_PUBLISHING, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.STORAGE_STATUS, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.PEER_PROTOCOL, "-2.3.8 +3.0.0 +4.0.0"),
            Map.entry(Feature.PEER_STREAMS, "-2.0.0 +2.1.0 +2.3.8 -2.4.0 +3.0.0 +4.0.0"),
            Map.entry(Feature.ALL_LEASE_IDS_RESTORED, "-3.3.27 -3.4.19 +3.4.20 -3.5.0 -3.5.2 +3.5.3 +3.6.0"),
            Map.entry(Feature.EMPTY_PERMISSION_RANGE, "+3.2.32 +3.3.27 -3.4.0 -3.7.1"));

    @ParameterizedTest
    @EnumSource
    void everyFeatureBeginsAndEndsWhereEtcdsDoes(Feature feature) {
        assertThat(BOUNDARIES).containsKey(feature);
        for (var expected : Objects.requireNonNull(BOUNDARIES.get(feature)).split(" ", -1)) {
            var version = Objects.requireNonNull(Version.parse(expected.substring(1)));
            assertThat(feature.in(version)).as(expected).isEqualTo(expected.startsWith("+"));
        }
        assertThat(feature.in(null)).isFalse();
    }
}
