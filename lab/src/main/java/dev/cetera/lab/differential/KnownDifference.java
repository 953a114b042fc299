package dev.cetera.lab.differential;

import static dev.cetera.lab.differential.Release.V3_3;
import static dev.cetera.lab.differential.Release.V3_4;
import static dev.cetera.lab.differential.Release.V3_5;
import static dev.cetera.lab.differential.Release.V3_6;
import static dev.cetera.lab.differential.Release.V3_7;

import com.google.protobuf.ByteString;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.MemberUpdateRequest;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.lab.differential.Rule.Harmful;
import dev.cetera.lab.differential.Rule.Rejected;
import dev.cetera.lab.differential.Rule.Skipped;
import dev.cetera.lab.differential.Rule.Tolerated;
import java.util.List;

/// The deliberate differences from etcd that a history can reach. Any other difference fails the run.
///
/// Each names its row in `docs/differences.md` or in this package's `minor-differences.md`, where a dagger marks
/// it. The reference programs for 3.3 and 3.4 are 3.3.15 and 3.4.23, so a rule "before 3.5" can stand for a fix in
/// a later patch of 3.4.
@SuppressWarnings("ImmutableEnumChecker") // the rules capture nothing
enum KnownDifference {
    EMPTY_ROLE_NAME(
            "RoleAdd without a name",
            new Harmful(
                    s -> s.hasMemberBefore(V3_4)
                            && s.has(
                                    AuthRoleAddRequest.class,
                                    add -> add.getName().isEmpty()),
                    "role name is empty")),

    MISSING_PERMISSION(
            "RoleGrantPermission without a permission",
            new Harmful(
                    s -> s.hasMemberBefore(V3_5)
                            && s.has(AuthRoleGrantPermissionRequest.class, grant -> !grant.hasPerm()),
                    "permission not given")),

    UNKNOWN_SORT_OPTION(
            "Range with an unknown sort target",
            new Harmful(
                    s -> s.hasMemberBefore(V3_6) && s.has(RangeRequest.class, KnownDifference::hasUnknownSortOption),
                    "invalid sort option")),

    ALARM_NONE(
            "Raising the alarm NONE for no member",
            new Skipped(s -> s.hasMemberBefore(V3_5) && raisesAlarm(s, AlarmType.NONE))),

    IGNORING_PUT_AFTER_OPEN_DELETE(
            "Transaction with an open-ended delete and an `ignore_value` or `ignore_lease` put in that range",
            new Harmful(
                    s -> s.putsAfterOpenDelete(put -> put.getIgnoreValue() || put.getIgnoreLease()), "duplicate key")),

    INVALID_MEMBER_URLS(
            "`member update` with invalid URLs",
            new Harmful(
                    s -> s.hasMemberBefore(V3_5)
                            && s.has(
                                    MemberUpdateRequest.class,
                                    update -> update.getPeerURLsList().stream().anyMatch(Placeholders::isInvalid)),
                    "URLs are invalid")),

    FAILING_READ_IN_WRITING_TXN(
            "Writing transaction that reads a compacted or future revision",
            new Harmful(
                    s -> s.hasMemberBefore(V3_7) && s.proposesFailingRead(),
                    s -> s.isSentToCetera() || s.topology().goReleases().first().isAtLeast(V3_7),
                    "")),

    SEVERAL_TXN_ERRORS(
            "Transaction with several invalid operations, at the provisional version",
            new Tolerated((s, mixed, go) -> s.isSentToCetera()
                    && s.is("Txn")
                    && s.topology().isProvisional()
                    && mixed.failedWith("key not found|lease not found")
                    && go.failedWith("required revision|lease not found"))),
    NESTED_PUT_OVER_QUOTA(
            "Put in a nested transaction, over quota",
            new Rejected(
                    s -> s.hasMemberBefore(V3_5)
                            && s.trackedState().alarms().contains(AlarmType.NOSPACE)
                            && s.hasNestedTxn(),
                    "space exceeded")),
    ORDER_OF_TIES(
            "Keys that are equal in the sort target",
            new Tolerated((s, mixed, go) -> s.isSentToCetera()
                    && s.has(RangeRequest.class, KnownDifference::sortsByOtherThanKey)
                    && hasRangeOfAtLeast(go, s.isReceiverBefore(V3_4) ? 7 : 13)
                    && equalWithout(mixed, go, "kvs"))),
    SORTED_RANGE_STREAM(
            "RangeStream with a sort target other than the key, and no order",
            new Tolerated((s, mixed, go) -> s.isSentToCetera()
                    && s.is("RangeStream")
                    && s.has(RangeRequest.class, KnownDifference::sortsByOtherThanKey)
                    && mixed.succeeded()
                    && go.succeeded())),

    DELETE_AT_COMPACTED_REVISION(
            "Delete exactly at the compaction revision",
            new Skipped(s -> s.topology().hasRunBefore(V3_5)
                    && s.trackedState().compactRevision() > 0
                    && s.has(
                            WatchCreateRequest.class,
                            create -> create.getStartRevision()
                                    == s.trackedState().compactRevision()))),
    RECREATED_KEY(
            "Key that one transaction deletes and creates again",
            new Skipped(s -> s.hasMemberBefore(V3_5) && s.putsAfterOpenDelete(_ -> true))),
    WATCH_FROM_MINUS_ONE(
            "Watch from revision -1",
            new Skipped(s -> s.isReceiverBefore(V3_5)
                    && s.has(WatchCreateRequest.class, create -> create.getStartRevision() == -1))),

    EXTREME_LEASE_ID(
            "Client-chosen ID that is negative or the largest int64",
            new Harmful(
                    s -> s.hasMemberBefore(V3_4)
                            && s.has(
                                    LeaseGrantRequest.class,
                                    grant -> grant.getID() < 0 || grant.getID() == Long.MAX_VALUE),
                    "")),

    UNCHECKED_TXN_PARTS(
            "Nested transactions, and `prev_kv` and `lease` of a put in a transaction",
            new Harmful(s -> s.straddlesRelease(V3_5) && hasUncheckedParts(s), Errors.DENIED),
            new Rejected(s -> s.hasMemberBefore(V3_5) && hasUncheckedParts(s), Errors.DENIED)),

    OPEN_CALLS(
            "Compact, Alarm, MoveLeader, lease RPCs",
            new Rejected(
                    s -> s.isReceiverBefore(V3_5)
                            && s.trackedState().authEnabled()
                            && (s.is("Compact", "Alarm", "MoveLeader") || s.isLeaseCall()),
                    Errors.DENIED)),
    JWT_OF_DELETED_USER(
            "Lease RPCs and `alarm list` with the JWT of a deleted user",
            new Rejected(s -> s.hasJwt() && s.callerIsDeleted() && (s.isLeaseCall() || s.is("Alarm")), Errors.DENIED)),
    EMPTY_TXN_WITH_OUTDATED_JWT(
            "Transaction that names no key, with an outdated JWT",
            new Tolerated((s, mixed, go) -> s.isSentToCetera()
                    && s.hasJwt()
                    && s.request().equals(TxnRequest.getDefaultInstance())
                    && mixed.succeeded()
                    && go.failedWith("revision.* is old"))),
    REVOKE_WITH_OUTDATED_JWT(
            "LeaseRevoke by root with an outdated JWT",
            new Rejected(s -> s.hasJwt() && s.call().caller().isRoot() && s.is("LeaseRevoke"), "revision.* is old")),

    KEEP_ALIVE_WITH_UNKNOWN_TOKEN(
            "LeaseKeepAlive",
            new Tolerated((s, mixed, go) -> s.isSentToCetera()
                    && s.isReceiverBefore(V3_7)
                    && s.is("LeaseKeepAlive")
                    && (mixed.succeeded() || (s.hasJwt() && mixed.failedWith("permission denied")))
                    && go.failedWith(Client.STALE_TOKEN))),
    OPEN_ENDED_WATCH(
            "Open-ended watch",
            new Skipped(s -> s.isSentToCetera()
                    && s.isReceiverBefore(V3_5)
                    && s.mayBeDenied()
                    && s.has(
                            WatchCreateRequest.class,
                            create -> create.getRangeEnd().equals(Values.ZERO_BYTE)))),
    NO_PERMISSION_CHECKS_UNDER_ALARM(
            "Requests while NOSPACE is raised",
            new Skipped(s -> s.hasMemberBefore(V3_5)
                    && !s.trackedState().alarms().isEmpty()
                    && s.mayBeDenied()
                    && !s.is("Authenticate")),
            new Tolerated((s, mixed, go) -> s.isSentToCetera()
                    && s.mayBeDenied()
                    && mixed.failedWith(Errors.DENIED)
                    && go.failedWith("space exceeded|corrupt cluster"))),

    TWO_ALARM_TYPES(
            "NOSPACE and CORRUPT together",
            new Skipped(s -> s.hasMemberBefore(V3_6)
                    && ((raisesAlarm(s, AlarmType.CORRUPT)
                                    && s.trackedState().alarms().contains(AlarmType.NOSPACE))
                            || (s.trackedState().alarms().contains(AlarmType.CORRUPT)
                                    && (raisesAlarm(s, AlarmType.NOSPACE)
                                            || s.has(PutRequest.class, Placeholders::isLarge)))))),

    EMPTY_PERMISSION(
            "Permission that covers no key",
            new Harmful(
                    s -> s.straddlesRelease(V3_5) && s.has(Permission.class, KnownDifference::coversNoKey),
                    "invalid auth management"),
            new Rejected(
                    s -> s.hasMemberBefore(V3_5) && s.has(Permission.class, KnownDifference::coversNoKey),
                    "invalid auth management")),

    LONG_PERMISSION_LIST(
            "Repeated grant among permissions with the same start key",
            new Skipped(s -> s.has(
                    AuthRoleGrantPermissionRequest.class,
                    grant -> s.trackedState().grantCount(grant.getName()) >= 12))),

    CREDENTIALS_FIRST(
            "Invalid request with an invalid token, or invalid `member add` or password without root",
            new Tolerated((s, mixed, go) -> s.isSentToCetera()
                    && mixed.failedWith(s.is("MemberAdd") || s.setsPassword() ? Errors.DENIED : "invalid auth token")
                    && go.failedWith(Errors.INVALID))),
    OVERSIZED_AT_LEARNER(
            "Oversized write at a learner",
            new Tolerated((s, mixed, go) -> s.isSentToCetera()
                    && mixed.failedWith("not supported for learner")
                    && go.failedWith("larger than max"))),

    TRANSFER_TO_NON_MEMBER(
            "MoveLeader to a non-member",
            new Harmful(
                    s -> s.hasMemberBefore(V3_4)
                            && s.call().member() == s.topology().leader()
                            && s.has(
                                    MoveLeaderRequest.class,
                                    move -> move.getTargetID() != s.topology().leader()),
                    "bad leader transferee")),

    LEARNER_AT_3_3(
            "`member add --learner`, `member promote` below cluster version 3.4",
            new Harmful(
                    s -> s.hasMemberBefore(V3_4)
                            && (s.is("MemberPromote") || s.has(MemberAddRequest.class, MemberAddRequest::getIsLearner)),
                    "learners need cluster version")),

    UPDATE_OF_LEARNER(
            "`member update` of a learner",
            new Skipped(s -> s.hasMemberBefore(V3_5)
                    && s.has(
                            MemberUpdateRequest.class,
                            update -> s.topology().learners().stream().anyMatch(id -> id == update.getID())))),
    UPDATE_TO_TAKEN_URL(
            "Restart after a `member update` was rejected for another member's URL",
            new Skipped(s -> !s.hasMemberBefore(V3_6)
                    && s.has(
                            MemberUpdateRequest.class,
                            update -> s.topology().members().stream()
                                    .anyMatch(id -> id != update.getID()
                                            && update.getPeerURLsList().contains(Placeholders.peerUrl(id)))))),
    PROMOTION_OF_LAGGING_VOTER(
            "`member promote` of a voter that lags",
            new Tolerated((s, mixed, go) -> s.is("MemberPromote")
                    && mixed.failedWith("promote a learner member$")
                    && go.failedWith("in sync with leader"))),
    FORWARDED_PROMOTION(
            "`member promote` at a follower, with auth enabled",
            new Skipped(s -> s.is("MemberPromote")
                    && s.hasMemberBefore(V3_5)
                    && s.trackedState().authEnabled()
                    && s.call().member() != s.topology().leader())),

    ANONYMOUS_ADMINISTRATION(
            "Change of users or roles without a token",
            new Tolerated((s, mixed, go) -> s.isReceiverBefore(V3_4)
                    && mixed.failedWith("user name is empty")
                    && go.failedWith("user name not found"))),

    CHOSEN_WATCH_ID(
            "Client-chosen `watch_id`",
            new Skipped(s ->
                    s.isSentToCeteraOf(V3_3) && s.has(WatchCreateRequest.class, create -> create.getWatchId() != 0))),

    RESERVED_WATCH_ID(
            "`watch_id` -1",
            new Skipped(
                    s -> s.isSentToCetera() && s.has(WatchCreateRequest.class, create -> create.getWatchId() == -1))),
    NEGATIVE_WATCH_REVISION(
            "Watch from a negative revision",
            new Skipped(s -> s.isSentToCeteraOf(V3_4)
                    && s.has(WatchCreateRequest.class, create -> create.getStartRevision() < 0))),

    SNAPSHOT_AT_LEARNER(
            "Snapshot at a learner",
            new Tolerated((s, _, go) ->
                    s.isSentToCeteraOf(V3_4) && s.is("Snapshot") && go.failedWith("not supported for learner"))),
    HASH_AT_COMPACTED_REVISION(
            "HashKV at exactly the compacted revision",
            new Tolerated((s, mixed, go) -> s.isSentToCeteraOf(V3_4)
                    && mixed.response() instanceof HashKVResponse hash
                    && s.has(HashKVRequest.class, request -> request.getRevision() == hash.getCompactRevision())
                    && go.failedWith("has been compacted"))),
    HASH_KEPT_BY_ONLINE_UPGRADE(
            "HashKV at the revision of a compaction that preceded a change of release",
            new Tolerated((s, mixed, go) -> s.isSentToCetera()
                    && s.topology().hasChangedReleaseOnline(s.call().member())
                    && mixed.response() instanceof HashKVResponse kept
                    && s.has(HashKVRequest.class, request -> request.getRevision() > kept.getCompactRevision())
                    && (go.failedWith("has been compacted")
                            || (go.response() instanceof HashKVResponse computed
                                    && s.has(
                                            HashKVRequest.class,
                                            request -> request.getRevision() == computed.getCompactRevision()))))),
    OPEN_STATUS(
            "Status and MemberList, with auth enabled",
            new Rejected(
                    s -> s.isSentToCeteraOf(V3_4)
                            && s.is("Status", "MemberList")
                            && s.trackedState().authEnabled(),
                    Errors.DENIED)),

    LONG_PASSWORD(
            "Password over 72 bytes, with Go members",
            new Harmful(s -> s.straddlesRelease(V3_5) && s.newPassword().length() > 72, "password length exceeds"),
            new Rejected(s -> s.hasMemberBefore(V3_5) && s.newPassword().length() > 72, "password length exceeds")),

    PASSWORD_DURING_UPGRADE(
            "Password that is set at a 3.5 member beside 3.4 members",
            new Skipped(s -> s.straddlesRelease(V3_5) && s.setsPassword())),
    HASHED_BY_CETERA(
            "Passwords in the raft log",
            new Skipped(
                    s -> s.hasMemberBefore(V3_5) && s.topology().goReleases().isEmpty() && s.setsPassword())),
    HASH_FROM_CLIENT(
            "`hashedPassword` (a 3.5 field) that a client sends to a 3.3 member",
            new Skipped(s -> !s.isSentToCetera()
                    && s.isReceiverBefore(V3_4)
                    && (s.has(
                                    AuthUserAddRequest.class,
                                    add -> !add.getHashedPassword().isEmpty())
                            || s.has(
                                    AuthUserChangePasswordRequest.class,
                                    change -> !change.getHashedPassword().isEmpty())))),

    EMPTY_PASSWORD_BEFORE_VERSION(
            "Change to the empty password while the cluster version is provisional",
            new Skipped(s -> s.isSentToCetera()
                    && s.topology().isProvisional()
                    && !s.hasMemberBefore(V3_5)
                    && s.is("UserChangePassword")
                    && s.newPassword().isEmpty())),
    NO_PASSWORD_AT_3_3(
            "`user add --no-password` (a 3.4 field)",
            new Skipped(s -> s.hasMemberBefore(V3_4)
                    && s.has(AuthUserAddRequest.class, add -> add.getOptions().getNoPassword()))),
    TOKEN_DURING_UPGRADE(
            "Simple token of another member, while 3.4 and 3.5 members run together",
            new Skipped(s -> s.straddlesRelease(V3_5)
                    && !s.options().contains(Script.Option.JWT)
                    && s.call().caller() instanceof Caller.User user
                    && user.issuer() != s.call().member())),

    TOKEN_WITHOUT_AUTH(
            "Invalid token while auth is disabled",
            new Skipped(s -> s.isSentToCeteraOf(V3_4)
                    && !s.trackedState().authEnabled()
                    && !(s.call().caller() instanceof Caller.Anonymous))),

    OVERSIZED_PUT_OVER_QUOTA(
            "Put above the request size limit and the quota",
            new Rejected(
                    s -> s.options().contains(Script.Option.SMALL_QUOTA)
                            && s.has(PutRequest.class, Placeholders::isLarge),
                    "request is too large|key is not provided|" + Errors.DENIED)),

    LATER_METHODS(
            "Method of a later release",
            new Tolerated((s, _, go) -> s.isSentToCetera()
                    && s.is("RangeStream", "AuthStatus", "Downgrade", "MemberPromote")
                    && go.failedWith("^UNIMPLEMENTED: unknown method"))),

    DOWNGRADE_FROM_3_5(
            "Downgrade call at cluster version 3.5",
            new Tolerated((s, mixed, go) ->
                    s.is("Downgrade") && mixed.failedWith("needs cluster version 3.6") && go.succeeded())),

    LEASE_OF_KEYS_ONLY(
            "`lease` in the response to a `keys_only` range",
            new Tolerated((s, mixed, go) -> s.isSentToCeteraOf(V3_7)
                    && s.has(RangeRequest.class, RangeRequest::getKeysOnly)
                    && equalWithout(mixed, go, "lease"))),

    LATER_STATUS_FIELDS(
            "Status fields of a later release",
            new Tolerated((s, mixed, go) -> s.is("Status")
                    && s.isReceiverBefore(V3_4)
                    && equalWithout(mixed, go, "raftAppliedIndex", "dbSizeInUse", "errors")));

    private static final class Errors {
        static final String DENIED = "permission denied|user name is empty|user name not found|" + Client.STALE_TOKEN;

        /// The validation errors that etcd returns before it checks the token.
        static final String INVALID = "is (not )?provided|duplicate key|too many operations|invalid sort option"
                + "|key not found|larger than max|URLs are invalid|space exceeded|RangeStream does not support"
                + "|password length exceeds|not supported for learner";
    }

    private final String documentedCase;
    private final List<Rule> rules;

    KnownDifference(String documentedCase, Rule... rules) {
        this.documentedCase = documentedCase;
        this.rules = List.of(rules);
    }

    /// Returns the first cell of the documented row.
    String documentedCase() {
        return documentedCase;
    }

    List<Rule> rules() {
        return rules;
    }

    private static boolean equalWithout(Outcome first, Outcome second, String... fields) {
        return first.map(response -> Messages.without(response, fields))
                .equals(second.map(response -> Messages.without(response, fields)));
    }

    private static boolean hasUnknownSortOption(RangeRequest range) {
        return range.getSortOrder() == RangeRequest.SortOrder.UNRECOGNIZED
                || range.getSortTarget() == RangeRequest.SortTarget.UNRECOGNIZED;
    }

    private static boolean sortsByOtherThanKey(RangeRequest range) {
        return range.getSortTarget() != RangeRequest.SortTarget.KEY;
    }

    /// Returns whether a range of the response covers at least this many keys. Go's sort is stable for fewer than 7
    /// elements in the build of 3.3.15, and for fewer than 13 in later ones.
    private static boolean hasRangeOfAtLeast(Outcome outcome, int keys) {
        var response = outcome.response();
        return response != null
                && Messages.find(response, RangeResponse.class).stream().anyMatch(range -> range.getCount() >= keys);
    }

    private static boolean raisesAlarm(Situation situation, AlarmType type) {
        return situation.has(
                AlarmRequest.class, alarm -> alarm.getAction() == AlarmAction.ACTIVATE && alarm.getAlarm() == type);
    }

    private static boolean hasUncheckedParts(Situation situation) {
        boolean inTxn = situation.is("Txn")
                && (situation.hasNestedTxn()
                        || situation.has(PutRequest.class, put -> put.getPrevKv() || put.getLease() != 0));
        // These put a key with a lease in a transaction.
        return situation.mayBeDenied() && (inTxn || situation.is("Lock", "Campaign", "Proclaim"));
    }

    private static boolean coversNoKey(Permission permission) {
        var end = permission.getRangeEnd();
        return permission.getKey().isEmpty()
                || (!end.isEmpty()
                        && !end.equals(Values.ZERO_BYTE)
                        && ByteString.unsignedLexicographicalComparator().compare(end, permission.getKey()) <= 0);
    }
}
