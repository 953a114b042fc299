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

/// What each request needs, and whether somebody has it: the one decision for every way into the keys. Null is
/// yes. Immutable.
///
/// There are two levels. [#door] is the check at admission: everything that a request could touch or show, at every
/// depth, in both branches of a transaction. [#log] is the check at apply time, on which all members must agree, so it
/// leaves out what the [ApplyRules] leave out. It always checks a transaction's top-level ranges, as the proposer of
/// every release does.
public final class Authorization {
    /// What hangs on leases, in the order of keys.
    @FunctionalInterface
    public interface LeasedKeys {
        /// The first key on a lease that is not before another one; null when there is none, or no such lease.
        byte @Nullable [] next(long lease, byte[] from);
    }

    private static final byte[] NO_END = {};
    private static final byte[] FIRST = {};

    private final AuthSnapshot authSnapshot;
    private final AuthInfo who;
    private final LeasedKeys leases;
    private final ApplyRules rules;

    /// Whether the requirements that only admission has apply too.
    private final boolean admission;

    private Authorization(
            AuthSnapshot authSnapshot, AuthInfo who, LeasedKeys leases, ApplyRules rules, boolean admission) {
        this.admission = admission;
        this.authSnapshot = authSnapshot;
        this.who = who;
        this.leases = leases;
        this.rules = rules;
    }

    /// The check at admission.
    ///
    /// @param leases what is attached to them
    public static Authorization door(
            AuthSnapshot authSnapshot, AuthInfo who, LeasedKeys leases, @Nullable Version cluster) {
        return new Authorization(authSnapshot, who, leases, feature -> feature.in(Releases.applying(cluster)), true);
    }

    /// The check at apply time.
    ///
    /// @param leases as for [#door]
    public static Authorization log(AuthSnapshot authSnapshot, AuthInfo who, LeasedKeys leases, ApplyRules rules) {
        return new Authorization(authSnapshot, who, leases, rules, false);
    }

    // ---- entries ----

    /// Whether [#log] looks at who asks, and so at whether the rights have changed since the door let it in.
    /// It does for whatever changes a key itself; it does not for a transaction which leaves that to
    /// transactions in it and compares nothing, nor for compactions and alarms. A new lease passes for looked at:
    /// any user may have one, which is not worth a question to the leader each time.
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

    /// Whether a request of the log may be applied; also whether one may be proposed that asks for nothing
    /// beyond its own fields.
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
            return unlessOwn(request.getAuthUserGet().getName().equals(who.user()));
        }
        if (request.hasAuthRoleGet()) {
            return unlessOwn(
                    authSnapshot.hasRole(who.user(), request.getAuthRoleGet().getRole()));
        }
        if (isAdministration(request)) {
            return authSnapshot.isRoot(who);
        }
        return admission ? demandedHere(request) : null;
    }

    /// What etcd 3.3 lets anybody do, and its later releases don't.
    private @Nullable Refusal demandedHere(InternalRaftRequestOrBuilder request) {
        if (request.hasCompaction()) {
            return authSnapshot.isRoot(who);
        }
        if (request.hasAlarm()) {
            return request.getAlarm().getAction() == AlarmAction.GET ? somebody() : authSnapshot.isRoot(who);
        }
        return request.hasLeaseGrant() ? somebody() : null;
    }

    private @Nullable Refusal unlessOwn(boolean own) {
        var refusal = authSnapshot.isRoot(who);
        return refusal != null && own ? null : refusal;
    }

    /// Whether it changes or lists users and roles, or turns access control on or off.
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

    // ---- keys ----

    /// Whether such a request may be carried out.
    public @Nullable Refusal range(RangeRequest range) {
        return read(range.getKey(), range.getRangeEnd());
    }

    /// Whether such a request may be carried out.
    public @Nullable Refusal put(PutRequest put) {
        var refusal = write(put.getKey(), ByteString.EMPTY);
        return refusal != null ? refusal : putOptions(put);
    }

    private @Nullable Refusal putOptions(PutRequest put) {
        var refusal = put.getLease() == 0 ? null : lease(put.getLease());
        if (refusal == null && put.getPrevKv()) {
            refusal = read(put.getKey(), ByteString.EMPTY);
        }
        return refusal;
    }

    /// Whether such a request may be carried out.
    public @Nullable Refusal delete(DeleteRangeRequest delete) {
        var refusal = write(delete.getKey(), delete.getRangeEnd());
        if (refusal == null && delete.getPrevKv()) {
            refusal = read(delete.getKey(), delete.getRangeEnd());
        }
        return refusal;
    }

    /// Whether such a request may be carried out.
    public @Nullable Refusal txn(TxnRequest txn) {
        if (!authSnapshot.enabled()) {
            return null;
        }
        for (var compare : txn.getCompareList()) {
            var refusal = read(compare.getKey(), compare.getRangeEnd());
            if (refusal != null) {
                return refusal;
            }
        }
        var refusal = branch(txn.getSuccessList());
        return refusal != null ? refusal : branch(txn.getFailureList());
    }

    private @Nullable Refusal branch(List<RequestOp> ops) {
        for (var op : ops) {
            var refusal = switch (op.getRequestCase()) {
                case REQUEST_RANGE -> range(op.getRequestRange());
                case REQUEST_PUT -> putInTxn(op.getRequestPut());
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

    private @Nullable Refusal putInTxn(PutRequest put) {
        var refusal = write(put.getKey(), ByteString.EMPTY);
        return refusal != null ? refusal : ifChecked(putOptions(put), Feature.CHECKS_TXN_PUT_OPTIONS);
    }

    /// Drops the refusal of a check that the applying release does not make.
    private @Nullable Refusal ifChecked(@Nullable Refusal refusal, Feature check) {
        return refusal == null || admission || rules.has(check) ? refusal : null;
    }

    /// Whoever watches keys reads them.
    public @Nullable Refusal watch(byte[] key, byte[] end) {
        return authSnapshot.may(who, key, end, Kind.READ, rules);
    }

    // ---- leases ----

    private @Nullable Refusal leaseRevoke(long id) {
        var refusal = somebody();
        return refusal != null ? refusal : lease(id);
    }

    /// Whoever keeps a lease alive keeps its keys.
    public @Nullable Refusal leaseRenew(long id) {
        return leaseRevoke(id);
    }

    /// Whether these keys, which hang on leases, may be shown.
    public @Nullable Refusal leasedKeys(Iterable<byte[]> keys) {
        var refusal = somebody();
        if (refusal == null && authSnapshot.enabled()) {
            for (var key : keys) {
                refusal = authSnapshot.may(who, key, NO_END, Kind.READ, rules);
                if (refusal != null) {
                    return refusal;
                }
            }
        }
        return refusal;
    }

    /// Whoever revokes a lease, or hangs a key on it, has all its keys in hand. There may be many, and each put of one
    /// asks: so it is not each key that is looked at, but each range that was granted.
    public @Nullable Refusal lease(long id) {
        var refusal = authSnapshot.enabled() ? writeLeasedKeys(id) : null;
        if (refusal == null || admission) {
            return refusal;
        }
        boolean skipped = (root() == null && rules.has(Feature.SKIPS_LEASE_KEYS_FOR_ROOT))
                || rules.has(Feature.UNCHECKED_LEASE_KEYS);
        return skipped ? null : refusal;
    }

    private @Nullable Refusal writeLeasedKeys(long id) {
        var key = leases.next(id, FIRST);
        while (key != null) {
            var refusal = authSnapshot.may(who, key, NO_END, Kind.WRITE, rules);
            if (refusal != null) {
                return refusal;
            }
            var end = authSnapshot.writableUntil(who, key);
            key = end == null ? null : leases.next(id, end);
        }
        return null;
    }

    // ---- anything else ----

    /// What only a user with the root role may do.
    public @Nullable Refusal root() {
        return authSnapshot.isRoot(who);
    }

    /// Requires a token or a certificate; the user that it names need not exist.
    public @Nullable Refusal authenticated() {
        return authSnapshot.enabled() && who.user().isEmpty() ? Refusal.USER_EMPTY : null;
    }

    /// What any user may do, but not nobody.
    public @Nullable Refusal somebody() {
        return authSnapshot.isSomebody(who);
    }

    private @Nullable Refusal read(ByteString key, ByteString end) {
        return authSnapshot.enabled()
                ? authSnapshot.may(who, key.toByteArray(), end.toByteArray(), Kind.READ, rules)
                : null;
    }

    private @Nullable Refusal write(ByteString key, ByteString end) {
        return authSnapshot.enabled()
                ? authSnapshot.may(who, key.toByteArray(), end.toByteArray(), Kind.WRITE, rules)
                : null;
    }
}
