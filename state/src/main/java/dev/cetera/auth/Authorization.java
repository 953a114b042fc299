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
import dev.cetera.auth.AuthSnapshot.AccessKind;
import dev.cetera.version.ApplyRules;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Checks whether a user has the permissions that a request requires. Every access path to the keys uses this class.
/// Each check returns the error, or null if the request is permitted. Immutable.
///
/// There are two levels. [#atAdmission] is the check at admission: it covers everything that a request could modify or
/// reveal, at every depth, in both branches of a transaction. [#atApply] is the check at apply time, on which all
/// members must agree, so it omits the checks that the [ApplyRules] omit. It always checks a transaction's top-level
/// ranges, as the proposer does in every release.
public final class Authorization {
    /// Looks up the keys attached to leases, in key order.
    @FunctionalInterface
    public interface LeasedKeys {
        /// Returns the first key attached to the lease that is at or after `from`; null if there is none or the
        /// lease does not exist.
        byte @Nullable [] nextKey(long lease, byte[] from);
    }

    private static final byte[] NO_END = {};
    private static final byte[] FIRST_KEY = {};

    private final AuthSnapshot authSnapshot;
    private final AuthInfo authInfo;
    private final LeasedKeys leases;
    private final ApplyRules rules;

    /// Whether this is the check at admission, which has additional requirements.
    private final boolean isAdmission;

    private Authorization(
            AuthSnapshot authSnapshot, AuthInfo authInfo, LeasedKeys leases, ApplyRules rules, boolean isAdmission) {
        this.isAdmission = isAdmission;
        this.authSnapshot = authSnapshot;
        this.authInfo = authInfo;
        this.leases = leases;
        this.rules = rules;
    }

    /// Returns the check at admission.
    ///
    /// @param leases looks up the keys attached to leases
    public static Authorization atAdmission(
            AuthSnapshot authSnapshot, AuthInfo authInfo, LeasedKeys leases, @Nullable Version clusterVersion) {
        return new Authorization(
                authSnapshot, authInfo, leases, feature -> feature.in(Releases.appliedAt(clusterVersion)), true);
    }

    /// Returns the check at apply time.
    ///
    /// @param leases as for [#atAdmission]
    public static Authorization atApply(
            AuthSnapshot authSnapshot, AuthInfo authInfo, LeasedKeys leases, ApplyRules rules) {
        return new Authorization(authSnapshot, authInfo, leases, rules, false);
    }

    // Log entries

    /// Returns whether [#atApply] checks the request's user, and so detects permission changes since admission. It does
    /// for every request that modifies a key directly. It does not for compactions, alarms, or a transaction that
    /// has no comparisons and writes only in nested transactions. A lease grant counts as checked: any user may
    /// request one, so it does not justify a round trip to the leader.
    public static boolean isCheckedAtApply(InternalRaftRequestOrBuilder request) {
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
    public @Nullable Refusal checkRequest(InternalRaftRequestOrBuilder request) {
        if (!authSnapshot.isEnabled()) {
            return null;
        }
        if (request.hasPut()) {
            return checkPut(request.getPut());
        }
        if (request.hasTxn()) {
            return checkTxn(request.getTxn());
        }
        if (request.hasDeleteRange()) {
            return checkDelete(request.getDeleteRange());
        }
        if (request.hasRange()) {
            return checkRange(request.getRange());
        }
        if (request.hasLeaseRevoke()) {
            return isAdmission
                    ? checkLeaseRevoke(request.getLeaseRevoke().getID())
                    : checkLease(request.getLeaseRevoke().getID());
        }
        if (request.hasAuthUserGet()) {
            return requireRootUnlessOwn(request.getAuthUserGet().getName().equals(authInfo.user()));
        }
        if (request.hasAuthRoleGet()) {
            return requireRootUnlessOwn(authSnapshot.hasRole(
                    authInfo.user(), request.getAuthRoleGet().getRole()));
        }
        if (isAdministration(request)) {
            return authSnapshot.isRoot(authInfo);
        }
        return isAdmission ? checkAdmissionOnly(request) : null;
    }

    /// Checks, at admission only, the requests that etcd 3.3 allows for anyone but later releases restrict.
    private @Nullable Refusal checkAdmissionOnly(InternalRaftRequestOrBuilder request) {
        if (request.hasCompaction()) {
            return authSnapshot.isRoot(authInfo);
        }
        if (request.hasAlarm()) {
            return request.getAlarm().getAction() == AlarmAction.GET ? requireUser() : authSnapshot.isRoot(authInfo);
        }
        return request.hasLeaseGrant() ? requireUser() : null;
    }

    private @Nullable Refusal requireRootUnlessOwn(boolean isOwn) {
        var refusal = authSnapshot.isRoot(authInfo);
        return refusal != null && isOwn ? null : refusal;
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
    public @Nullable Refusal checkRange(RangeRequest range) {
        return checkRead(range.getKey(), range.getRangeEnd());
    }

    /// Checks a put request.
    public @Nullable Refusal checkPut(PutRequest put) {
        var refusal = checkWrite(put.getKey(), ByteString.EMPTY);
        return refusal != null ? refusal : checkPutOptions(put);
    }

    private @Nullable Refusal checkPutOptions(PutRequest put) {
        var refusal = put.getLease() == 0 ? null : checkLease(put.getLease());
        if (refusal == null && put.getPrevKv()) {
            refusal = checkRead(put.getKey(), ByteString.EMPTY);
        }
        return refusal;
    }

    /// Checks a delete request.
    public @Nullable Refusal checkDelete(DeleteRangeRequest delete) {
        var refusal = checkWrite(delete.getKey(), delete.getRangeEnd());
        if (refusal == null && delete.getPrevKv()) {
            refusal = checkRead(delete.getKey(), delete.getRangeEnd());
        }
        return refusal;
    }

    /// Checks a transaction's comparisons and both of its branches.
    public @Nullable Refusal checkTxn(TxnRequest txn) {
        if (!authSnapshot.isEnabled()) {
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
                case REQUEST_RANGE -> checkRange(op.getRequestRange());
                case REQUEST_PUT -> checkPutInTxn(op.getRequestPut());
                case REQUEST_DELETE_RANGE -> checkDelete(op.getRequestDeleteRange());
                case REQUEST_TXN -> ifEnforced(checkTxn(op.getRequestTxn()), Feature.CHECKS_NESTED_TXN);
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
        return refusal != null ? refusal : ifEnforced(checkPutOptions(put), Feature.CHECKS_TXN_PUT_OPTIONS);
    }

    /// Discards the error of a check that the applying release does not perform.
    private @Nullable Refusal ifEnforced(@Nullable Refusal refusal, Feature feature) {
        return refusal == null || isAdmission || rules.has(feature) ? refusal : null;
    }

    /// Checks a watch, which requires read permission on its range.
    public @Nullable Refusal checkWatch(byte[] key, byte[] end) {
        return authSnapshot.checkRange(authInfo, key, end, AccessKind.READ, rules);
    }

    // Leases

    private @Nullable Refusal checkLeaseRevoke(long id) {
        var refusal = requireUser();
        return refusal != null ? refusal : checkLease(id);
    }

    /// Checks a lease renewal. It keeps the attached keys alive, so it requires the same permissions as a revocation.
    public @Nullable Refusal checkLeaseRenew(long id) {
        return checkLeaseRevoke(id);
    }

    /// Checks read permission on keys that are attached to leases. As in etcd, root's auth revision is not checked.
    public @Nullable Refusal checkLeasedKeysReadable(Iterable<byte[]> keys) {
        var refusal = requireUser();
        if (refusal == null && requireRoot() != null) {
            for (var key : keys) {
                refusal = authSnapshot.checkRange(authInfo, key, NO_END, AccessKind.READ, rules);
                if (refusal != null) {
                    return refusal;
                }
            }
        }
        return refusal;
    }

    /// Checks write permission on all keys of a lease, which is required to revoke it or attach a key to it. Every
    /// put with the lease runs this check and there may be many keys, so it examines one key per granted range.
    public @Nullable Refusal checkLease(long id) {
        var refusal = authSnapshot.isEnabled() ? checkLeasedKeysWritable(id) : null;
        if (refusal == null || isAdmission) {
            return refusal;
        }
        boolean skipped = (requireRoot() == null && rules.has(Feature.SKIPS_LEASE_KEYS_FOR_ROOT))
                || rules.has(Feature.UNCHECKED_LEASE_KEYS);
        return skipped ? null : refusal;
    }

    private @Nullable Refusal checkLeasedKeysWritable(long id) {
        var key = leases.nextKey(id, FIRST_KEY);
        while (key != null) {
            var refusal = authSnapshot.checkRange(authInfo, key, NO_END, AccessKind.WRITE, rules);
            if (refusal != null) {
                return refusal;
            }
            var end = authSnapshot.writableRangeEnd(authInfo, key);
            key = end == null ? null : leases.nextKey(id, end);
        }
        return null;
    }

    // Other requests

    /// Requires the root role.
    public @Nullable Refusal requireRoot() {
        return authSnapshot.isRoot(authInfo);
    }

    /// Requires a token or a certificate; the user that it names need not exist.
    public @Nullable Refusal requireAuthenticated() {
        return authSnapshot.isEnabled() && authInfo.user().isEmpty() ? Refusal.USER_EMPTY : null;
    }

    /// Requires an existing, authenticated user.
    public @Nullable Refusal requireUser() {
        return authSnapshot.requireUser(authInfo);
    }

    private @Nullable Refusal checkRead(ByteString key, ByteString end) {
        return authSnapshot.isEnabled()
                ? authSnapshot.checkRange(authInfo, key.toByteArray(), end.toByteArray(), AccessKind.READ, rules)
                : null;
    }

    private @Nullable Refusal checkWrite(ByteString key, ByteString end) {
        return authSnapshot.isEnabled()
                ? authSnapshot.checkRange(authInfo, key.toByteArray(), end.toByteArray(), AccessKind.WRITE, rules)
                : null;
    }
}
