package dev.cetera.auth;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequestOrBuilder;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.auth.AuthSnapshot.Kind;
import dev.cetera.version.ApplyRules;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Checks whether a user has the permissions that a request requires. Every access path to the keys uses this class.
/// Each check returns the error, or null if the request is permitted. Immutable.
///
/// There are two levels. [#door] is the check at admission: it covers everything that a request could modify or reveal,
/// at every depth, in both branches of a transaction. [#log] is the check at apply time, on which all members must
/// agree, so it omits the checks that the [ApplyRules] omit. It always checks a transaction's top-level ranges, as the
/// proposer does in every release.
public final class Authorization {
    /// Looks up the keys attached to leases, in key order.
    @FunctionalInterface
    public interface LeasedKeys {
        /// Returns the first key attached to the lease that is at or after `from`; null if there is none or the
        /// lease does not exist.
        byte @Nullable [] next(long lease, byte[] from);
    }

    private static final byte[] NO_END = {};
    private static final byte[] FIRST = {};

    private final AuthSnapshot authSnapshot;
    private final AuthInfo who;
    private final LeasedKeys leases;
    private final ApplyRules rules;

    /// Whether this is the check at admission, which has additional requirements.
    private final boolean admission;

    private Authorization(
            AuthSnapshot authSnapshot, AuthInfo who, LeasedKeys leases, ApplyRules rules, boolean admission) {
        this.admission = admission;
        this.authSnapshot = authSnapshot;
        this.who = who;
        this.leases = leases;
        this.rules = rules;
    }

    /// Returns the check at admission.
    ///
    /// @param leases looks up the keys attached to leases
    public static Authorization door(
            AuthSnapshot authSnapshot, AuthInfo who, LeasedKeys leases, @Nullable Version cluster) {
        return new Authorization(authSnapshot, who, leases, feature -> feature.in(Releases.applying(cluster)), true);
    }

    /// Returns the check at apply time.
    ///
    /// @param leases as for [#door]
    public static Authorization log(AuthSnapshot authSnapshot, AuthInfo who, LeasedKeys leases, ApplyRules rules) {
        return new Authorization(authSnapshot, who, leases, rules, false);
    }

    // Log entries

    /// Returns whether [#log] checks the request's user, and so detects permission changes since admission. It does
    /// for every request that modifies a key directly. It does not for compactions, alarms, or a transaction that
    /// has no comparisons and writes only in nested transactions. A lease grant counts as checked: any user may
    /// request one, so it does not justify a round trip to the leader.
    public static boolean isLookedAtInTheLog(InternalRaftRequestOrBuilder request) {
        if (request.hasCompaction() || request.hasAlarm()) {
            return false;
        }
        return !request.hasTxn()
                || request.getTxn().getCompareCount() > 0
                || changesKeys(request.getTxn().getSuccessList())
                || changesKeys(request.getTxn().getFailureList());
    }

    private static boolean changesKeys(List<RequestOp> ops) {
        return ops.stream().anyMatch(op -> op.hasRequestPut() || op.hasRequestDeleteRange());
    }

    /// Checks a raft request at apply time, or at admission if it needs no permissions beyond those that its fields
    /// imply.
    public @Nullable Refusal request(InternalRaftRequestOrBuilder request) {
        if (!authSnapshot.enabled()) {
            return null;
        }
        if (request.hasPut()) {
            return put(request.getPut());
        }
        if (request.hasTxn()) {
            return txn(request.getTxn());
        }
        if (request.hasDeleteRange()) {
            return delete(request.getDeleteRange());
        }
        if (request.hasRange()) {
            return range(request.getRange());
        }
        if (request.hasLeaseRevoke()) {
            return admission
                    ? leaseRevoke(request.getLeaseRevoke().getID())
                    : lease(request.getLeaseRevoke().getID());
        }
        if (request.hasAuthUserGet()) {
            return requireRootUnlessOwn(request.getAuthUserGet().getName().equals(who.user()));
        }
        if (request.hasAuthRoleGet()) {
            return requireRootUnlessOwn(
                    authSnapshot.hasRole(who.user(), request.getAuthRoleGet().getRole()));
        }
        if (isAdministration(request)) {
            return authSnapshot.isRoot(who);
        }
        return admission ? checkAdmissionOnly(request) : null;
    }

    /// Checks, at admission only, the requests that etcd 3.3 allows for anyone but later releases restrict.
    private @Nullable Refusal checkAdmissionOnly(InternalRaftRequestOrBuilder request) {
        if (request.hasCompaction()) {
            return authSnapshot.isRoot(who);
        }
        if (request.hasAlarm()) {
            return request.getAlarm().getAction() == AlarmAction.GET ? somebody() : authSnapshot.isRoot(who);
        }
        return request.hasLeaseGrant() ? somebody() : null;
    }

    private @Nullable Refusal requireRootUnlessOwn(boolean own) {
        var refusal = authSnapshot.isRoot(who);
        return refusal != null && own ? null : refusal;
    }

    /// Returns whether the request changes or lists users and roles, or enables, disables or queries authentication.
    private static boolean isAdministration(InternalRaftRequestOrBuilder request) {
        return request.hasAuthEnable()
                || request.hasAuthDisable()
                || request.hasAuthStatus()
                || request.hasAuthUserAdd()
                || request.hasAuthUserDelete()
                || request.hasAuthUserChangePassword()
                || request.hasAuthUserGrantRole()
                || request.hasAuthUserRevokeRole()
                || request.hasAuthUserList()
                || request.hasAuthRoleAdd()
                || request.hasAuthRoleDelete()
                || request.hasAuthRoleGrantPermission()
                || request.hasAuthRoleRevokePermission()
                || request.hasAuthRoleList();
    }

    // Keys

    /// Checks a range request.
    public @Nullable Refusal range(RangeRequest range) {
        return checkRead(range.getKey(), range.getRangeEnd());
    }

    /// Checks a put request.
    public @Nullable Refusal put(PutRequest put) {
        var refusal = checkWrite(put.getKey(), ByteString.EMPTY);
        return refusal != null ? refusal : checkPutOptions(put);
    }

    private @Nullable Refusal checkPutOptions(PutRequest put) {
        var refusal = put.getLease() == 0 ? null : lease(put.getLease());
        if (refusal == null && put.getPrevKv()) {
            refusal = checkRead(put.getKey(), ByteString.EMPTY);
        }
        return refusal;
    }

    /// Checks a delete request.
    public @Nullable Refusal delete(DeleteRangeRequest delete) {
        var refusal = checkWrite(delete.getKey(), delete.getRangeEnd());
        if (refusal == null && delete.getPrevKv()) {
            refusal = checkRead(delete.getKey(), delete.getRangeEnd());
        }
        return refusal;
    }

    /// Checks a transaction's comparisons and both of its branches.
    public @Nullable Refusal txn(TxnRequest txn) {
        if (!authSnapshot.enabled()) {
            return null;
        }
        for (var compare : txn.getCompareList()) {
            var refusal = checkRead(compare.getKey(), compare.getRangeEnd());
            if (refusal != null) {
                return refusal;
            }
        }
        var refusal = checkBranch(txn.getSuccessList());
        return refusal != null ? refusal : checkBranch(txn.getFailureList());
    }

    private @Nullable Refusal checkBranch(List<RequestOp> ops) {
        for (var op : ops) {
            var refusal = switch (op.getRequestCase()) {
                case REQUEST_RANGE -> range(op.getRequestRange());
                case REQUEST_PUT -> checkPutInTxn(op.getRequestPut());
                case REQUEST_DELETE_RANGE -> delete(op.getRequestDeleteRange());
                case REQUEST_TXN -> ifChecked(txn(op.getRequestTxn()), Feature.CHECKS_NESTED_TXN);
                case REQUEST_NOT_SET -> null;
            };
            if (refusal != null) {
                return refusal;
            }
        }
        return null;
    }

    private @Nullable Refusal checkPutInTxn(PutRequest put) {
        var refusal = checkWrite(put.getKey(), ByteString.EMPTY);
        return refusal != null ? refusal : ifChecked(checkPutOptions(put), Feature.CHECKS_TXN_PUT_OPTIONS);
    }

    /// Discards the error of a check that the applying release does not perform.
    private @Nullable Refusal ifChecked(@Nullable Refusal refusal, Feature check) {
        return refusal == null || admission || rules.has(check) ? refusal : null;
    }

    /// Checks a watch, which requires read permission on its range.
    public @Nullable Refusal watch(byte[] key, byte[] end) {
        return authSnapshot.checkRange(who, key, end, Kind.READ, rules);
    }

    // Leases

    private @Nullable Refusal leaseRevoke(long id) {
        var refusal = somebody();
        return refusal != null ? refusal : lease(id);
    }

    /// Checks a lease renewal. It keeps the attached keys alive, so it requires the same permissions as a revocation.
    public @Nullable Refusal leaseRenew(long id) {
        return leaseRevoke(id);
    }

    /// Checks read permission on keys that are attached to leases. As in etcd, root's auth revision is not checked.
    public @Nullable Refusal leasedKeys(Iterable<byte[]> keys) {
        var refusal = somebody();
        if (refusal == null && root() != null) {
            for (var key : keys) {
                refusal = authSnapshot.checkRange(who, key, NO_END, Kind.READ, rules);
                if (refusal != null) {
                    return refusal;
                }
            }
        }
        return refusal;
    }

    /// Checks write permission on all keys of a lease, which is required to revoke it or attach a key to it. Every
    /// put with the lease runs this check and there may be many keys, so it examines one key per granted range.
    public @Nullable Refusal lease(long id) {
        var refusal = authSnapshot.enabled() ? checkLeasedKeysWritable(id) : null;
        if (refusal == null || admission) {
            return refusal;
        }
        boolean skipped = (root() == null && rules.has(Feature.SKIPS_LEASE_KEYS_FOR_ROOT))
                || rules.has(Feature.UNCHECKED_LEASE_KEYS);
        return skipped ? null : refusal;
    }

    private @Nullable Refusal checkLeasedKeysWritable(long id) {
        var key = leases.next(id, FIRST);
        while (key != null) {
            var refusal = authSnapshot.checkRange(who, key, NO_END, Kind.WRITE, rules);
            if (refusal != null) {
                return refusal;
            }
            var end = authSnapshot.writableUntil(who, key);
            key = end == null ? null : leases.next(id, end);
        }
        return null;
    }

    // Other requests

    /// Requires the root role.
    public @Nullable Refusal root() {
        return authSnapshot.isRoot(who);
    }

    /// Requires a token or a certificate; the user that it names need not exist.
    public @Nullable Refusal authenticated() {
        return authSnapshot.enabled() && who.user().isEmpty() ? Refusal.USER_EMPTY : null;
    }

    /// Requires an existing, authenticated user.
    public @Nullable Refusal somebody() {
        return authSnapshot.isSomebody(who);
    }

    private @Nullable Refusal checkRead(ByteString key, ByteString end) {
        return authSnapshot.enabled()
                ? authSnapshot.checkRange(who, key.toByteArray(), end.toByteArray(), Kind.READ, rules)
                : null;
    }

    private @Nullable Refusal checkWrite(ByteString key, ByteString end) {
        return authSnapshot.enabled()
                ? authSnapshot.checkRange(who, key.toByteArray(), end.toByteArray(), Kind.WRITE, rules)
                : null;
    }
}
