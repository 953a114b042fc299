package dev.cetera.api;

import io.grpc.Status;
import io.grpc.Status.Code;

/// The errors with which a member rejects a request, with etcd 3.3's message and gRPC status code: the errors of etcd's
/// `rpctypes` package. Clients identify an error by its message, so the messages are part of the wire contract.
public enum Refusal {
    EMPTY_KEY(Code.INVALID_ARGUMENT, "etcdserver: key is not provided"),
    KEY_NOT_FOUND(Code.INVALID_ARGUMENT, "etcdserver: key not found"),
    VALUE_PROVIDED(Code.INVALID_ARGUMENT, "etcdserver: value is provided"),
    LEASE_PROVIDED(Code.INVALID_ARGUMENT, "etcdserver: lease is provided"),
    TOO_MANY_OPS(Code.INVALID_ARGUMENT, "etcdserver: too many operations in txn request"),
    DUPLICATE_KEY(Code.INVALID_ARGUMENT, "etcdserver: duplicate key given in txn request"),
    BAD_MEMBER_URLS(Code.INVALID_ARGUMENT, "etcdserver: given member URLs are invalid"),
    REQUEST_TOO_LARGE(Code.INVALID_ARGUMENT, "etcdserver: request is too large"),
    USER_EMPTY(Code.INVALID_ARGUMENT, "etcdserver: user name is empty"),
    AUTH_FAILED(Code.INVALID_ARGUMENT, "etcdserver: authentication failed, invalid user ID or password"),
    INVALID_AUTH_MANAGEMENT(Code.INVALID_ARGUMENT, "etcdserver: invalid auth management"),
    /// etcd 3.4's error for a request that crashes etcd 3.3.
    ROLE_EMPTY(Code.INVALID_ARGUMENT, "etcdserver: role name is empty"),
    /// etcd 3.4's error for a request that crashes etcd 3.3.
    PERMISSION_NOT_GIVEN(Code.INVALID_ARGUMENT, "etcdserver: permission not given"),
    /// etcd 3.6's error for a request that crashes etcd 3.3.
    INVALID_SORT_OPTION(Code.INVALID_ARGUMENT, "etcdserver: invalid sort option"),

    COMPACTED(Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision has been compacted"),
    FUTURE_REVISION(Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision is a future revision"),
    LEASE_TTL_TOO_LARGE(Code.OUT_OF_RANGE, "etcdserver: too large lease TTL"),

    NO_SPACE(Code.RESOURCE_EXHAUSTED, "etcdserver: mvcc: database space exceeded"),
    /// Specific to Cetera: etcd grows until it runs out of memory. The request was not proposed.
    NO_MEMORY(
            Code.RESOURCE_EXHAUSTED,
            "etcdserver: memory for keys, leases and users exceeded; delete some and compact, or raise -Xmx"),
    TOO_MANY_REQUESTS(Code.RESOURCE_EXHAUSTED, "etcdserver: too many requests"),

    /// Specific to Cetera: other responses held the memory that this one needs for too long. The request's writes, if
    /// any, have been applied.
    ANSWER_TOO_LARGE(
            Code.RESOURCE_EXHAUSTED,
            "etcdserver: answer is too large to be held, ask for less (changes, if any, are made)"),

    LEASE_NOT_FOUND(Code.NOT_FOUND, "etcdserver: requested lease not found"),
    MEMBER_NOT_FOUND(Code.NOT_FOUND, "etcdserver: member not found"),

    LEASE_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: lease already exists"),
    NOT_LEADER(Code.FAILED_PRECONDITION, "etcdserver: not leader"),
    MEMBER_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: member ID already exist"),
    PEER_URL_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: Peer URLs already exists"),
    MEMBER_NOT_LEARNER(Code.FAILED_PRECONDITION, "etcdserver: can only promote a learner member"),
    LEARNER_NOT_READY(
            Code.FAILED_PRECONDITION, "etcdserver: can only promote a learner member which is in sync with leader"),
    TOO_MANY_LEARNERS(Code.FAILED_PRECONDITION, "etcdserver: too many learner members in cluster"),
    BAD_TRANSFEREE(Code.FAILED_PRECONDITION, "etcdserver: bad leader transferee"),
    ROOT_USER_MISSING(Code.FAILED_PRECONDITION, "etcdserver: root user does not exist"),
    ROOT_ROLE_MISSING(Code.FAILED_PRECONDITION, "etcdserver: root user does not have root role"),
    USER_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: user name already exists"),
    USER_NOT_FOUND(Code.FAILED_PRECONDITION, "etcdserver: user name not found"),
    ROLE_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: role name already exists"),
    ROLE_NOT_FOUND(Code.FAILED_PRECONDITION, "etcdserver: role name not found"),
    ROLE_NOT_GRANTED(Code.FAILED_PRECONDITION, "etcdserver: role is not granted to the user"),
    PERMISSION_NOT_GRANTED(Code.FAILED_PRECONDITION, "etcdserver: permission is not granted to the role"),
    AUTH_NOT_ENABLED(Code.FAILED_PRECONDITION, "etcdserver: authentication is not enabled"),

    PERMISSION_DENIED(Code.PERMISSION_DENIED, "etcdserver: permission denied"),
    INVALID_TOKEN(Code.UNAUTHENTICATED, "etcdserver: invalid auth token"),

    /// Specific to Cetera: etcd 3.3 has no learners and never proposes one.
    LEARNERS_NEED_NEWER_CLUSTER(Code.FAILED_PRECONDITION, "etcdserver: learners need cluster version 3.4 or higher"),
    /// Specific to Cetera: etcd 3.3 raises the alarm for all members, but 3.2 members keep writing.
    CORRUPT_ALARM_NEEDS_NEWER_CLUSTER(
            Code.FAILED_PRECONDITION, "etcdserver: the alarm CORRUPT needs cluster version 3.3 or higher"),
    /// Specific to Cetera: etcd 3.3 proposes such a transaction, and 3.2 members then apply a different one.
    TXN_NEEDS_NEWER_CLUSTER(
            Code.FAILED_PRECONDITION,
            "etcdserver: nested transactions and compares of ranges or leases need cluster version 3.3 or higher"),
    /// Specific to Cetera: etcd 3.3 grants such a lease and loses it on restart.
    LEASE_ID_NEEDS_NEWER_MEMBERS(
            Code.FAILED_PRECONDITION,
            "etcdserver: lease IDs below 0 and the largest one need members of etcd 3.4.20 or higher"),

    NO_LEADER(Code.UNAVAILABLE, "etcdserver: no leader"),
    LEADER_CHANGED(Code.UNAVAILABLE, "etcdserver: leader changed"),
    NOT_CAPABLE(Code.UNAVAILABLE, "etcdserver: not capable"),
    STOPPED(Code.UNAVAILABLE, "etcdserver: server stopped"),
    TIMED_OUT(Code.UNAVAILABLE, "etcdserver: request timed out"),
    TIMED_OUT_LEADER_FAILED(Code.UNAVAILABLE, "etcdserver: request timed out, possibly due to previous leader failure"),
    TIMED_OUT_CONNECTION_LOST(Code.UNAVAILABLE, "etcdserver: request timed out, possibly due to connection lost"),
    UNHEALTHY(Code.UNAVAILABLE, "etcdserver: unhealthy cluster"),

    /// etcd 3.3 has no status code for this error or for the other `UNKNOWN` errors below.
    TOO_FEW_STARTED(Code.UNKNOWN, "etcdserver: re-configuration failed due to not enough started members"),
    TIMED_OUT_TRANSFER(Code.UNKNOWN, "etcdserver: request timed out, leader transfer took too long"),
    OLD_AUTH_REVISION(Code.UNKNOWN, "auth: revision in header is old"),
    /// The Maintenance service's form of [#USER_EMPTY]. The next three constants are its forms of [#PERMISSION_DENIED],
    /// [#USER_NOT_FOUND] and [#INVALID_TOKEN].
    RAW_USER_EMPTY(Code.UNKNOWN, "auth: user name is empty"),
    RAW_PERMISSION_DENIED(Code.UNKNOWN, "auth: permission denied"),
    RAW_USER_NOT_FOUND(Code.UNKNOWN, "auth: user not found"),
    RAW_INVALID_TOKEN(Code.UNKNOWN, "auth: invalid auth token"),

    CORRUPT(Code.DATA_LOSS, "etcdserver: corrupt cluster"),

    /// A login attempt by a user without a password, or a password hash that is not Base64. Since etcd 3.5.
    NO_PASSWORD_USER(Code.UNKNOWN, "auth: authentication failed, password was given for no password user"),
    /// A new password that bcrypt would truncate. Since etcd 3.4.
    PASSWORD_TOO_LONG(Code.UNKNOWN, "bcrypt: password length exceeds 72 bytes"),
    /// Specific to Cetera: etcd proposes the alarm, which crashes 3.5 members.
    UNKNOWN_ALARM_TYPE(Code.INVALID_ARGUMENT, "etcdserver: unknown alarm type"),

    /// The form of [#OLD_AUTH_REVISION] since etcd 3.4.
    AUTH_STORE_REVISION_OLD(Code.INVALID_ARGUMENT, "etcdserver: revision of auth store is old"),

    /// A login attempt on a member whose JWT configuration has no private key.
    VERIFY_ONLY(Code.UNKNOWN, "auth: token signing attempted with verify-only key"),

    /// The target of a downgrade is not a version.
    WRONG_DOWNGRADE_VERSION_FORMAT(Code.INVALID_ARGUMENT, "etcdserver: wrong downgrade target version format"),
    /// The target of a downgrade is not the minor version below the cluster's.
    INVALID_DOWNGRADE_TARGET(Code.INVALID_ARGUMENT, "etcdserver: invalid downgrade target version"),
    DOWNGRADE_IN_PROGRESS(Code.FAILED_PRECONDITION, "etcdserver: cluster has a downgrade job in progress"),
    NO_INFLIGHT_DOWNGRADE(Code.FAILED_PRECONDITION, "etcdserver: no inflight downgrade job"),
    /// Specific to Cetera: etcd 3.5 accepts the request, and its members then cannot restart.
    DOWNGRADE_NEEDS_NEWER_CLUSTER(
            Code.FAILED_PRECONDITION, "etcdserver: the Downgrade call needs cluster version 3.6 or higher"),

    /// A learner does not serve the call. From etcd 3.6 on it is sent as `FAILED_PRECONDITION`.
    NOT_SUPPORTED_FOR_LEARNER(Code.UNAVAILABLE, "etcdserver: rpc not supported for learner"),

    /// Specific to Cetera: the target of a release change is not a release that the member can present.
    UNKNOWN_RELEASE(Code.INVALID_ARGUMENT, "etcdserver: unknown release"),

    /// Specific to Cetera: the member's state differs from that of the majority. Clients should use another member.
    DIVERGED(Code.UNAVAILABLE, "etcdserver: member has diverged from the cluster");

    /// The start of the message with which a Cetera member refuses a request that exceeds one of its configured limits.
    /// The code is `RESOURCE_EXHAUSTED`, the rest of the message names the limit, and the request was not proposed.
    public static final String LIMIT_EXCEEDED = "etcdserver: limit exceeded: ";

    /// The message with which a Cetera member that cannot serve redirects a client to another member. The code is
    /// `UNAVAILABLE`, and the request was not proposed. etcd's Go client repeats even a write after this text.
    public static final String REDIRECTED = "there is no connection available";

    private final Code code;
    private final String text;

    Refusal(Code code, String text) {
        this.code = code;
        this.text = text;
    }

    /// Returns the gRPC status code.
    public Code code() {
        return code;
    }

    /// Returns the exact error message.
    public String text() {
        return text;
    }

    /// Returns this error as the Maintenance service reports it, which in etcd 3.3 is without a status code.
    public Refusal raw() {
        return switch (this) {
            case USER_EMPTY -> RAW_USER_EMPTY;
            case PERMISSION_DENIED -> RAW_PERMISSION_DENIED;
            case USER_NOT_FOUND -> RAW_USER_NOT_FOUND;
            case INVALID_TOKEN -> RAW_INVALID_TOKEN;
            default -> this;
        };
    }

    /// Returns the code and the message as a gRPC status.
    public Status status() {
        return code.toStatus().withDescription(text);
    }
}
