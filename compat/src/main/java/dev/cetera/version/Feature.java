package dev.cetera.version;

import java.util.Arrays;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The feature table: every behavior that depends on an etcd version, and the versions that have it.
///
/// Each group says which version to pass to [#in]. The cluster version decides what is proposed and stored. The effect
/// of an entry depends on the release that applies it, which [ApplyRules] supplies.
@SuppressWarnings("ImmutableEnumChecker") // the predicates capture only versions
public enum Feature {
    // By cluster version

    /// Nested transactions, and comparisons of ranges and leases. etcd 3.2 would apply a different transaction.
    NESTED_TXN(since("3.3.0")),

    /// The CORRUPT alarm. etcd 3.2 would keep writing while the other members stop.
    CORRUPT_ALARM(since("3.3.0")),

    /// Non-voting members.
    LEARNERS(since("3.4.0")),

    /// A member accepts a snapshot of a backend in the middle of a compaction. etcd 3.2 and 3.3 hang on it.
    SNAPSHOT_DURING_COMPACTION(since("3.4.0")),

    /// Only NOSPACE and CORRUPT are proposed as alarms. etcd 3.4 stores other types, which crash 3.5.
    ALARM_TYPE_CHECK(since("3.4.0")),

    /// Lease checkpoints are proposed and used. etcd 3.3 crashes on such an entry.
    LEASE_CHECKPOINTS(since("3.4.0")),

    /// Lease checkpoints are stored in the backend even without the gate `LeaseCheckpointPersist`.
    LEASE_CHECKPOINTS_PERSISTED(since("3.6.0")),

    /// HashKV accepts the compacted revision itself.
    HASH_AT_COMPACTED_REVISION(since("3.4.0")),

    /// Members do not compare hashes of a compacted store without live keys. Members of 3.5 and later, which may be
    /// present from this cluster version on, compute two different hashes for it.
    EMPTY_STORE_HASH_SKIPPED(since("3.4.0")),

    /// A compaction hashes the revisions that it covers, and HashKV at its revision returns that hash.
    COMPACTION_HASHES(since("3.5.0")),

    /// The member buckets of the backend are rewritten from the v2 store where they differ, and replaying the WAL
    /// does not change them. etcd leaves stale rows there, which become peers in 3.6 and voters in 3.7.
    MEMBER_BUCKET_REPAIR(since("3.4.0")),

    /// The backend's meta bucket has the keys `term` and `confState`.
    RAFT_META_KEYS(since("3.5.0")),

    /// The leader lowers the cluster version by one minor version when a member runs that release. This is etcd's
    /// only way from 3.5 back to 3.4.
    FOLLOW_OLDER_MEMBER(since("3.5.0").and(before("3.6.0"))),

    /// The backend, and not the v2 store, is the source of truth for members and cluster version.
    BACKEND_MEMBERSHIP(since("3.6.0")),

    /// Member attributes and the cluster version are proposed only as v3 requests. etcd 3.4 crashes on those, and
    /// 3.7 on their v2 forms, so at lower versions one entry carries both.
    V3_MEMBERSHIP_ENTRIES(since("3.6.0")),

    /// The backend's meta bucket has the key `storageVersion`, which stops etcd 3.4 from starting.
    STORAGE_VERSION(since("3.6.0")),

    /// A downgrade can be enabled. At 3.5, etcd members cannot restart while one is enabled.
    DOWNGRADE(since("3.6.0")),
    /// The operations of a transaction are validated in order. Earlier releases validate all puts before any range.
    /// This decides only which error a rejected transaction reports.
    TXN_VALIDATED_IN_ORDER(since("3.6.0")),
    /// The lease of a put in a transaction is validated before its key, as for a single put.
    TXN_PUT_LEASE_FIRST(since("3.7.0")),

    // By the release that applies an entry

    /// Permissions on the keys of a lease are not checked. An etcd 3.2 leader expires leases without a user name, so a
    /// member that checked them would keep keys that the others delete.
    UNCHECKED_LEASE_KEYS(since("3.2.0").and(before("3.3.0"))),

    /// Permissions are checked in nested transactions.
    CHECKS_NESTED_TXN(since("3.4.42", "3.5.28", "3.6.9")),

    /// Permissions are checked for the `prev_kv` and the lease of a put in a transaction.
    CHECKS_TXN_PUT_OPTIONS(since("3.4.44", "3.5.30", "3.6.11")),

    /// The keys of a lease are not checked for a user with the root role, so an old auth revision does not matter.
    SKIPS_LEASE_KEYS_FOR_ROOT(since("3.4.27", "3.5.10")),

    /// A permission whose key range is empty is rejected.
    CHECKS_PERMISSION_RANGE(since("3.4.25", "3.5.8")),

    /// The interval tree of a user's permissions orders those with equal keys by their ends.
    PERMISSION_TREE_ORDERS_ENDS(since("3.7.0")),

    /// Permissions with equal keys stay in the order in which they were granted, as with the sort of Go 1.19 and later.
    STABLE_PERMISSION_ORDER(since("3.4.0")),

    /// Users are stored with their `options`, and so can be without a password.
    USER_OPTIONS(since("3.4.0")),

    /// A password of more than 72 bytes is rejected and not truncated.
    PASSWORD_LENGTH_LIMIT(since("3.4.28", "3.5.10")),

    /// A hashed password is accepted. An entry with neither a password nor a hash stores no hash.
    HASHED_PASSWORDS(since("3.5.0")),

    /// Puts in nested transactions count toward the quota and are rejected under NOSPACE.
    COUNTS_NESTED_PUTS(since("3.5.33", "3.6.14", "3.7.1")),

    /// Activating the alarm NONE has no effect.
    NONE_ALARM_IGNORED(since("3.5.0")),

    /// A member update takes the learner flag from its context, so an update without the flag clears it. Later
    /// releases keep the flag. Members that disagreed about it would disagree about the next promotion.
    UPDATE_REPLACES_LEARNER_MARK(since("3.4.0").and(since("3.5.31", "3.6.12").negate())),

    /// `--max-learners` applies. Earlier releases allow one learner.
    CONFIGURABLE_LEARNER_LIMIT(since("3.6.0")),

    // By the presented release

    /// Slow unary RPCs are logged by default.
    SLOW_CALL_WARNING(since("3.4.0")),

    /// `--logger` defaults to `zap`.
    JSON_LOG_BY_DEFAULT(since("3.5.0")),

    /// `--pre-vote` defaults to true.
    PRE_VOTE_BY_DEFAULT(since("3.5.0")),

    /// `--snapshot-count` defaults to 10,000.
    SMALL_SNAPSHOT_COUNT(since("3.6.0")),

    /// Failures of the peer transport, such as a peer that stops, are logged as warnings instead of errors.
    PEER_FAILURES_ARE_WARNINGS(since("3.5.0")),

    /// The server log has `saved snapshot to disk` instead of `saved snapshot`.
    SAVED_TO_DISK_MESSAGE(since("3.6.0")),

    /// A learner rejects calls with the status code FailedPrecondition instead of Unavailable.
    LEARNER_FAILED_PRECONDITION(since("3.6.0")),

    /// Adding a member needs connections to a quorum of the enlarged cluster, not to all voters.
    ADD_MEMBER_WITH_QUORUM(since("3.5.30", "3.6.11")),
    /// With authentication enabled, Status and MemberList need an authenticated caller.
    STATUS_NEEDS_USER(since("3.4.0")),

    /// With authentication enabled, Status needs the root role.
    STATUS_NEEDS_ROOT(since("3.4.0").and(before("3.5.0"))),

    /// A Go member serves AuthStatus by proposing an entry, on which members before 3.4.31 crash.
    AUTH_STATUS_ENTRY(since("3.5.0")),

    /// AuthStatus needs no root role.
    PUBLIC_AUTH_STATUS(since("3.7.0")),

    /// An old auth revision and an invalid token in an Alarm call have status codes, and a rejected watch names its
    /// cause.
    CODED_AUTH_ERRORS(since("3.4.0")),

    /// All auth errors of the Maintenance service have status codes, and `not capable` is FailedPrecondition.
    CODED_MAINTENANCE_ERRORS(since("3.6.0")),

    /// A watch with a negative start revision is rejected.
    NEGATIVE_WATCH_REVISION_REJECTED(since("3.4.0")),

    /// The rejection of a watch with an empty range has a reason.
    EMPTY_WATCH_RANGE_REASON(since("3.4.0")),

    /// An invalid token is ignored while authentication is disabled.
    TOKEN_IGNORED_WITHOUT_AUTH(since("3.4.0")),

    /// Each lease renewal needs a valid token. etcd checks it since 3.4.42, 3.5.28 and 3.6.9, but clients of earlier
    /// patches, such as jetcd, get no new token to renew, and would lose their leases in a move.
    RENEWAL_NEEDS_VALID_TOKEN(since("3.7.0")),

    /// Alarm responses have a header.
    ALARM_HEADER(since("3.5.0")),

    /// RoleGet reports a single permission on all keys for the root role.
    ROOT_ROLE_PERMISSION(since("3.6.0")),

    /// The v2 API is served with `--enable-v2`.
    V2_API(before("3.6.0")),

    /// `--enable-v2` is on by default.
    V2_API_BY_DEFAULT(before("3.4.0")),

    /// A semicolon separates the parameters of a v2 request. Later releases reject it, as Go does from 1.17.
    V2_SEMICOLON_SEPARATOR(before("3.4.0")),

    /// A member warns at startup about v2 keys, users and roles.
    V2_CONTENT_WARNING(since("3.5.0")),

    /// A member refuses to start with v2 keys, users or roles, even without `--v2-deprecation`.
    V2_CONTENT_REFUSED(since("3.6.0").and(before("3.7.0"))),

    /// The gateway serves `/v3beta` as `/v3`, and its errors have the field order of etcd's own builds.
    GATEWAY_V3(since("3.4.0")),

    /// An error of the gateway has a trailer only if the request has `TE: trailers`.
    GATEWAY_TRAILER_ON_REQUEST(since("3.5.0")),

    /// The gateway has the errors and the lenient parsing of grpc-gateway v2.
    GATEWAY_V2_RUNTIME(since("3.6.0")),

    /// A path that is not clean is redirected with 307 instead of 301, as by Go 1.26, so clients repeat a POST.
    TEMPORARY_REDIRECT(since("3.5.0")),
    /// The server log warns that `--max-snapshots` and `--v2-deprecation` are deprecated.
    DEPRECATED_FLAG_WARNINGS(since("3.6.0")),
    /// `/health` has the field `reason`, and its read uses the normal request timeout.
    HEALTH_REASON(since("3.4.0")),

    /// `/readyz` fails on a learner.
    NON_LEARNER_CHECK(since("3.5.0")),

    /// A listener with a trusted CA requires client certificates even without `--client-cert-auth`.
    TRUSTED_CA_REQUIRES_CERTS(since("3.4.0")),

    /// etcd reads a CRL in PEM. Later releases reject every certificate unless it is in DER.
    READS_CRL_IN_PEM(before("3.6.0")),

    /// By default, a member becomes a v2 proxy if the cluster at its discovery URL is already full.
    V2_PROXY_FALLBACK(before("3.6.0")),

    /// HashKV responses name the revision that was hashed.
    HASH_REVISION(since("3.6.0")),

    /// `/version` and Status report the storage version, and Status the quota and the downgrade.
    STORAGE_STATUS(since("3.6.0")),

    // By the output release of ceteractl

    /// `member list` shows whether a member is a learner, and `endpoint status` also its applied index and errors.
    CTL_LEARNER_COLUMNS(since("3.4.0")),

    /// Argument errors end without a period, and `get` has an additional one.
    CTL_REVISED_USAGE_ERRORS(since("3.4.0")),

    /// `endpoint health` prints healthy endpoints to standard output.
    CTL_HEALTH_ON_STDOUT(since("3.5.0")),

    /// `endpoint health` counts an active alarm as unhealthy.
    CTL_HEALTH_ALARMS(since("3.5.0")),

    /// `member list` is linearizable by default.
    CTL_LINEARIZABLE_MEMBER_LIST(since("3.5.0")),

    /// `--hex` applies to the IDs in the JSON of `member list`.
    CTL_HEX_MEMBER_LIST(since("3.5.0")),

    /// `lock` exits with the code of its command.
    CTL_LOCK_EXIT_CODE(since("3.5.0")),

    /// The JSON of `txn` has `response_put` instead of `ResponsePut`, and so on.
    CTL_PROTO_NAMES_IN_TXN(since("3.5.0")),

    /// `snapshot restore` reports a data directory as not empty, instead of as existing.
    CTL_NOT_EMPTY_ERROR(since("3.5.0")),

    /// Status, hash and snapshot outputs have the storage version, quota, downgrade and hashed revision, and
    /// `snapshot status` counts live keys instead of rows.
    CTL_STORAGE_COLUMNS(since("3.6.0")),

    /// In the `fields` format, `--hex` applies to IDs, and a header omits revision 0.
    CTL_HEX_FIELDS(since("3.6.0")),

    /// `member add` mentions a learner and `defrag` its duration. `role get` shows the root role's implicit
    /// permissions, and no empty prefix.
    CTL_DETAILED_MESSAGES(since("3.6.0")),

    /// `del KEY END` without `--range` warns and waits two seconds.
    CTL_RANGE_DELETE_WARNING(since("3.6.0")),

    /// `--hex` applies to the IDs in the JSON of all `member` commands.
    CTL_HEX_MEMBER_CHANGES(since("3.7.0")),

    /// In the `fields` format, `endpoint status` prints `RaftTerm` only as part of the header.
    CTL_SINGLE_RAFT_TERM(since("3.7.0")),

    /// Tables are drawn with box-drawing characters.
    CTL_BOX_TABLES(since("3.7.0")),

    // By the release of a peer

    /// Supports the peer protocol that Cetera uses.
    PEER_PROTOCOL(since("3.0.0")),

    /// The `message` and `msgappv2` streams.
    PEER_STREAMS(since("2.1.0").and(before("2.4.0")).or(since("3.0.0"))),

    /// Can apply the entries of [#V3_MEMBERSHIP_ENTRIES], and those of a downgrade.
    READS_V3_MEMBERSHIP_ENTRIES(since("3.5.0")),

    /// Can apply the v2 forms of member attributes and the cluster version.
    READS_V2_ENTRIES(before("3.7.0")),

    /// Skips those v2 forms. Earlier patches of 3.7 crash on them.
    SKIPS_V2_MEMBERSHIP_ENTRIES(since("3.7.4")),

    /// Crashes on any other v2 request.
    CRASHES_AT_V2_REQUESTS(since("3.6.0")),

    /// Crashes on an alarm of an unknown type.
    CRASHES_AT_UNKNOWN_ALARM(since("3.5.0")),

    /// Keeps checking permissions when an alarm is raised. Earlier releases resume only at a restart or a snapshot,
    /// which no peer can observe, so this is not an apply rule: Cetera always checks.
    CHECKS_PERMISSIONS_UNDER_ALARM(since("3.5.36")),

    /// Leases with a negative ID, or the largest one, survive a restart.
    ALL_LEASE_IDS_RESTORED(since("3.4.20", "3.5.3")),

    /// A simple token's suffix is the index before its entry, instead of the entry's own index.
    TOKEN_NAMES_PREVIOUS_INDEX(since("3.5.3")),

    /// Does not crash when the password of a user without `options` is changed.
    TOLERATES_MISSING_USER_OPTIONS(before("3.5.0").or(since("3.5.8"))),

    /// Loads permissions after a restart and after a snapshot.
    RELOADS_PERMISSIONS(
            before("3.4.20").or(since("3.4.22", "3.5.6")).or(since("3.5.0").and(before("3.5.5")))),

    /// Never stores the consistent index without its entry's changes.
    ATOMIC_CONSISTENT_INDEX(before("3.5.0").or(since("3.5.3"))),

    /// Acknowledges a write only once it is in the WAL, even as the only member.
    DURABLE_SINGLE_MEMBER(since("3.4.21", "3.5.5")),

    /// A defragmentation never reuses the temporary file of an interrupted one.
    IGNORES_OLD_DEFRAG_FILE(since("3.3.19", "3.4.4")),

    /// A defragmentation stores the consistent index with the changes that it commits.
    DEFRAG_KEEPS_CONSISTENT_INDEX(before("3.5.0").or(since("3.5.6"))),

    /// A defragmentation cannot overwrite a snapshot that is installed concurrently.
    DEFRAG_EXCLUDES_SNAPSHOT(since("3.4.38", "3.5.23", "3.6.5")),

    /// Stores the consistent index with a change of users or roles.
    APPLIES_AUTH_ENTRIES_ONCE(since("3.3.21", "3.4.8")),

    /// The revision after a restart is at least that of a scheduled compaction.
    KEEPS_COMPACTED_REVISION(since("3.4.32", "3.5.14")),

    /// The promotion of a learner is stored in the backend.
    STORES_PROMOTIONS(before("3.5.1").or(since("3.5.20"))),

    /// The HashKV call.
    HASH_KV(since("3.3.0")),

    /// Status lists the active alarms.
    STATUS_ALARMS(since("3.4.0")),

    /// The Downgrade call.
    DOWNGRADE_CALL(since("3.5.0")),

    /// A permission whose key range is empty is certain to be accepted at apply time. Later releases may reject it,
    /// and their auth revision then falls behind.
    EMPTY_PERMISSION_RANGE(before("3.4.0"));

    private final Predicate<Version> versions;

    Feature(Predicate<Version> versions) {
        this.versions = versions;
    }

    /// Returns whether a version has this feature. An unknown version, such as that of a new cluster, has none.
    public boolean in(@Nullable Version version) {
        return version != null && versions.test(version);
    }

    /// Returns a predicate for the versions that have a feature.
    ///
    /// @param firstReleases the first patch release of each minor version that has the feature, in ascending order;
    ///     minor versions after the last one have it from their first release
    private static Predicate<Version> since(String... firstReleases) {
        var firstVersions = Arrays.stream(firstReleases).map(Feature::version).toList();
        var last = firstVersions.get(firstVersions.size() - 1);
        return version -> !version.isBefore(last)
                || firstVersions.stream()
                        .anyMatch(first -> first.major() == version.major()
                                && first.minor() == version.minor()
                                && !version.isBefore(first));
    }

    private static Predicate<Version> before(String release) {
        return since(release).negate();
    }

    private static Version version(String text) {
        return Objects.requireNonNull(Version.parse(text), text);
    }
}
