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
            Map.entry(Feature.SLOW_CALL_WARNING, "-3.3.0 +3.4.0 +3.7.0"),
            Map.entry(Feature.JSON_LOG_BY_DEFAULT, "-3.4.0 +3.5.0 +3.7.0"),
            Map.entry(Feature.PRE_VOTE_BY_DEFAULT, "-3.4.0 +3.5.0 +3.7.0"),
            Map.entry(Feature.SMALL_SNAPSHOT_COUNT, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.PEER_FAILURES_ARE_WARNINGS, "-3.4.0 +3.5.0 +3.7.0"),
            Map.entry(Feature.SAVED_TO_DISK_MESSAGE, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.V2_API, "+3.3.27 +3.5.33 -3.6.0 -3.7.1"),
            Map.entry(Feature.V2_PROXY_FALLBACK, "+3.3.27 +3.5.33 -3.6.0"),
            Map.entry(Feature.V2_API_BY_DEFAULT, "+3.3.27 -3.4.0 -3.7.1"),
            Map.entry(Feature.V2_CONTENT_WARNING, "-3.4.45 +3.5.0 +3.7.1"),
            Map.entry(Feature.V2_CONTENT_REFUSED, "-3.5.33 +3.6.0 -3.7.0"),
            Map.entry(Feature.LEARNERS, "-3.3.0 +3.4.0 +3.7.0"),
            Map.entry(Feature.SNAPSHOT_DURING_COMPACTION, "-3.3.0 +3.4.0 +3.7.0"),
            Map.entry(Feature.UNCHECKED_LEASE_KEYS, "-3.0.0 -3.1.0 +3.2.0 -3.3.0"),
            Map.entry(
                    Feature.UPDATE_REPLACES_LEARNER_MARK,
                    "-3.3.27 +3.4.0 +3.4.45 +3.5.30 -3.5.31 +3.6.11 -3.6.12 -3.7.0"),
            Map.entry(Feature.LEARNER_FAILED_PRECONDITION, "-3.5.33 +3.6.0 +3.7.1"),
            Map.entry(Feature.ADD_MEMBER_WITH_QUORUM, "-3.4.45 -3.5.29 +3.5.30 -3.6.10 +3.6.11 +3.7.0"),
            Map.entry(Feature.LEASE_CHECKPOINTS, "-3.3.0 +3.4.0 +3.7.0"),
            Map.entry(Feature.LEASE_CHECKPOINTS_PERSISTED, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.HASH_AT_COMPACTED_REVISION, "-3.3.0 +3.4.0 +3.7.0"),
            Map.entry(Feature.EMPTY_STORE_HASH_SKIPPED, "-3.3.0 +3.4.0 +3.7.0"),
            Map.entry(Feature.COMPACTION_HASHES, "-3.4.0 +3.5.0 +3.7.0"),
            Map.entry(Feature.HASH_REVISION, "-3.5.33 +3.6.0 +3.7.1"),
            Map.entry(Feature.MEMBER_BUCKET_REPAIR, "-3.3.0 +3.4.0 +3.7.0"),
            Map.entry(Feature.RAFT_META_KEYS, "-3.4.0 +3.5.0 +3.7.0"),
            Map.entry(Feature.FOLLOW_OLDER_MEMBER, "-3.4.0 +3.5.0 -3.6.0"),
            Map.entry(Feature.BACKEND_MEMBERSHIP, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.V3_MEMBERSHIP_ENTRIES, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.STORAGE_VERSION, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.DOWNGRADE, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.CONFIGURABLE_LEARNER_LIMIT, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.READS_V3_MEMBERSHIP_ENTRIES, "-3.4.45 +3.5.0 +3.7.0"),
            Map.entry(Feature.READS_V2_ENTRIES, "+3.2.0 +3.6.14 -3.7.0"),
            Map.entry(Feature.TXN_VALIDATED_IN_ORDER, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.TXN_PUT_LEASE_FIRST, "-3.6.0 +3.7.0"),
            Map.entry(Feature.STORAGE_STATUS, "-3.5.0 +3.6.0 +3.7.0"),
            Map.entry(Feature.STABLE_PERMISSION_ORDER, "-3.3.0 +3.4.0 +3.7.1"),
            Map.entry(Feature.USER_OPTIONS, "-3.3.0 +3.4.0 +3.7.1"),
            Map.entry(Feature.PASSWORD_LENGTH_LIMIT, "-3.4.27 +3.4.28 -3.5.9 +3.5.10 +3.6.0"),
            Map.entry(Feature.ALARM_TYPE_CHECK, "-3.3.0 +3.4.0 +3.7.1"),
            Map.entry(Feature.HASHED_PASSWORDS, "-3.4.0 +3.5.0 +3.7.1"),
            Map.entry(Feature.TOKEN_NAMES_PREVIOUS_INDEX, "-3.4.45 -3.5.2 +3.5.3 +3.6.0"),
            Map.entry(Feature.SKIPS_V2_MEMBERSHIP_ENTRIES, "-3.6.18 -3.7.3 +3.7.4"),
            Map.entry(Feature.CHECKS_PERMISSIONS_UNDER_ALARM, "-3.4.45 -3.5.35 +3.5.36 +3.6.0"),
            Map.entry(Feature.CTL_SINGLE_RAFT_TERM, "-3.6.18 +3.7.5"),
            Map.entry(Feature.CRASHES_AT_V2_REQUESTS, "-3.5.33 +3.6.0 +3.7.1"),
            Map.entry(Feature.CRASHES_AT_UNKNOWN_ALARM, "-3.4.45 +3.5.0"),
            Map.entry(Feature.NONE_ALARM_IGNORED, "-3.4.0 +3.5.0 +3.7.1"),
            Map.entry(Feature.PERMISSION_TREE_ORDERS_ENDS, "-3.6.0 +3.7.0 +3.7.1"),
            Map.entry(Feature.DURABLE_SINGLE_MEMBER, "-3.3.27 -3.4.20 +3.4.21 -3.5.4 +3.5.5 +3.6.0"),
            Map.entry(Feature.IGNORES_OLD_DEFRAG_FILE, "-3.3.18 +3.3.19 -3.4.3 +3.4.4 +3.5.0"),
            Map.entry(Feature.DEFRAG_KEEPS_CONSISTENT_INDEX, "+3.4.0 -3.5.0 -3.5.5 +3.5.6"),
            Map.entry(Feature.DEFRAG_EXCLUDES_SNAPSHOT, "-3.4.37 +3.4.38 -3.5.22 +3.5.23 -3.6.4 +3.6.5 +3.7.0"),
            Map.entry(Feature.APPLIES_AUTH_ENTRIES_ONCE, "-3.3.20 +3.3.21 -3.4.7 +3.4.8 +3.5.0"),
            Map.entry(Feature.KEEPS_COMPACTED_REVISION, "-3.4.31 +3.4.32 -3.5.13 +3.5.14 +3.6.0"),
            Map.entry(Feature.STORES_PROMOTIONS, "+3.5.0 -3.5.1 -3.5.19 +3.5.20"),
            Map.entry(Feature.HASH_KV, "-3.2.32 +3.3.0"),
            Map.entry(Feature.STATUS_ALARMS, "-3.3.27 +3.4.0"),
            Map.entry(Feature.DOWNGRADE_CALL, "-3.4.45 +3.5.0"),
            Map.entry(Feature.CHECKS_NESTED_TXN, "-3.4.41 +3.4.42 -3.5.27 +3.5.28 -3.6.8 +3.6.9 +3.7.0"),
            Map.entry(Feature.CHECKS_TXN_PUT_OPTIONS, "-3.4.43 +3.4.44 -3.5.29 +3.5.30 -3.6.10 +3.6.11 +3.7.0"),
            Map.entry(Feature.SKIPS_LEASE_KEYS_FOR_ROOT, "-3.4.26 +3.4.27 -3.5.9 +3.5.10 +3.6.0"),
            Map.entry(Feature.CHECKS_PERMISSION_RANGE, "-3.4.24 +3.4.25 -3.5.7 +3.5.8 +3.6.0"),
            Map.entry(Feature.COUNTS_NESTED_PUTS, "-3.4.45 -3.5.32 +3.5.33 -3.6.13 +3.6.14 -3.7.0 +3.7.1"),
            Map.entry(Feature.TOLERATES_MISSING_USER_OPTIONS, "+3.4.45 -3.5.0 -3.5.7 +3.5.8"),
            Map.entry(Feature.RELOADS_PERMISSIONS, "+3.4.19 -3.4.20 -3.4.21 +3.4.22 +3.5.4 -3.5.5 +3.5.6"),
            Map.entry(Feature.ATOMIC_CONSISTENT_INDEX, "+3.4.45 -3.5.0 -3.5.2 +3.5.3"),
            Map.entry(Feature.TRUSTED_CA_REQUIRES_CERTS, "-3.3.27 +3.4.45 +3.7.1"),
            Map.entry(Feature.CTL_LEARNER_COLUMNS, "-3.3.9 +3.4.0 +3.7.1"),
            Map.entry(Feature.CTL_REVISED_USAGE_ERRORS, "-3.3.9 +3.4.0 +3.7.1"),
            Map.entry(Feature.CTL_HEALTH_ON_STDOUT, "-3.4.9 +3.5.0 +3.7.1"),
            Map.entry(Feature.CTL_HEALTH_ALARMS, "-3.4.9 +3.5.0 +3.7.1"),
            Map.entry(Feature.CTL_LINEARIZABLE_MEMBER_LIST, "-3.4.9 +3.5.0 +3.7.1"),
            Map.entry(Feature.CTL_HEX_MEMBER_LIST, "-3.4.9 +3.5.0 +3.7.1"),
            Map.entry(Feature.CTL_LOCK_EXIT_CODE, "-3.4.9 +3.5.0 +3.7.1"),
            Map.entry(Feature.CTL_PROTO_NAMES_IN_TXN, "-3.4.9 +3.5.0 +3.7.1"),
            Map.entry(Feature.CTL_NOT_EMPTY_ERROR, "-3.4.9 +3.5.0 +3.7.1"),
            Map.entry(Feature.CTL_STORAGE_COLUMNS, "-3.5.9 +3.6.0 +3.7.1"),
            Map.entry(Feature.CTL_HEX_FIELDS, "-3.5.9 +3.6.0 +3.7.1"),
            Map.entry(Feature.CTL_DETAILED_MESSAGES, "-3.5.9 +3.6.0 +3.7.1"),
            Map.entry(Feature.CTL_RANGE_DELETE_WARNING, "-3.5.9 +3.6.0 +3.7.1"),
            Map.entry(Feature.CTL_HEX_MEMBER_CHANGES, "-3.6.9 +3.7.0 +3.7.1"),
            Map.entry(Feature.CTL_BOX_TABLES, "-3.6.9 +3.7.0 +3.7.1"),
            Map.entry(Feature.STATUS_NEEDS_USER, "-3.3.0 +3.4.0 +3.7.1"),
            Map.entry(Feature.STATUS_NEEDS_ROOT, "-3.3.27 +3.4.45 -3.5.33"),
            Map.entry(Feature.AUTH_STATUS_ENTRY, "-3.4.45 +3.5.0 +3.7.1"),
            Map.entry(Feature.PUBLIC_AUTH_STATUS, "-3.6.0 +3.7.0 +3.7.1"),
            Map.entry(Feature.RENEWAL_NEEDS_VALID_TOKEN, "-3.6.0 +3.7.0 +3.7.1"),
            Map.entry(Feature.CODED_AUTH_ERRORS, "-3.3.0 +3.4.0 +3.7.1"),
            Map.entry(Feature.CODED_MAINTENANCE_ERRORS, "-3.5.0 +3.6.0 +3.7.1"),
            Map.entry(Feature.EMPTY_WATCH_RANGE_REASON, "-3.3.0 +3.4.0 +3.7.1"),
            Map.entry(Feature.TOKEN_IGNORED_WITHOUT_AUTH, "-3.3.0 +3.4.0 +3.7.1"),
            Map.entry(Feature.NEGATIVE_WATCH_REVISION_REJECTED, "-3.3.0 +3.4.0 +3.7.1"),
            Map.entry(Feature.ALARM_HEADER, "-3.4.0 +3.5.0 +3.7.1"),
            Map.entry(Feature.ROOT_ROLE_PERMISSION, "-3.5.0 +3.6.0 +3.7.1"),
            Map.entry(Feature.GATEWAY_V3, "-3.3.0 +3.4.0 +3.7.1"),
            Map.entry(Feature.GATEWAY_TRAILER_ON_REQUEST, "-3.4.0 +3.5.0 +3.7.1"),
            Map.entry(Feature.GATEWAY_V2_RUNTIME, "-3.5.0 +3.6.0 +3.7.1"),
            Map.entry(Feature.TEMPORARY_REDIRECT, "-3.4.45 +3.5.37 +3.7.5"),
            Map.entry(Feature.DEPRECATED_FLAG_WARNINGS, "-3.5.37 +3.6.0 +3.7.5"),
            Map.entry(Feature.HEALTH_REASON, "-3.3.0 +3.4.0 +3.7.1"),
            Map.entry(Feature.NON_LEARNER_CHECK, "-3.4.0 +3.5.0 +3.7.1"),
            Map.entry(Feature.PEER_PROTOCOL, "-2.3.8 +3.0.0 +4.0.0"),
            Map.entry(Feature.PEER_STREAMS, "-2.0.0 +2.1.0 +2.3.8 -2.4.0 +3.0.0 +4.0.0"),
            Map.entry(Feature.ALL_LEASE_IDS_RESTORED, "-3.3.27 -3.4.19 +3.4.20 -3.5.0 -3.5.2 +3.5.3 +3.6.0"),
            Map.entry(Feature.EMPTY_PERMISSION_RANGE, "+3.2.32 +3.3.27 -3.4.0 -3.7.1"));

    @ParameterizedTest
    @EnumSource
    void everyFeatureHasEtcdsVersionBoundaries(Feature feature) {
        assertThat(BOUNDARIES).containsKey(feature);
        for (var expected : Objects.requireNonNull(BOUNDARIES.get(feature)).split(" ", -1)) {
            var version = Objects.requireNonNull(Version.parse(expected.substring(1)));
            assertThat(feature.in(version)).as(expected).isEqualTo(expected.startsWith("+"));
        }
        assertThat(feature.in(null)).isFalse();
    }
}
