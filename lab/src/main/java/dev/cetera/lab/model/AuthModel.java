package dev.cetera.lab.model;

import com.google.protobuf.ByteString;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RequestHeader;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// The auth state at one point in the log, and the permissions that a log entry requires at a cluster version.
/// Immutable.
///
/// @param revision incremented by every change except enabling authentication
/// @param users the users and their roles
/// @param roles the roles and their permissions, sorted by key, with equal keys in etcd's order
public record AuthModel(
        boolean enabled,
        long revision,
        SortedMap<String, SortedSet<String>> users,
        SortedMap<String, List<Permission>> roles) {
    /// The initial state: auth disabled, with no users or roles.
    public static final AuthModel NOBODY = new AuthModel(false, 1, new TreeMap<>(), new TreeMap<>());

    /// The name of the superuser and of its role.
    public static final String ROOT = "root";

    /// The kind of access that a permission grants.
    public enum Use {
        READ,
        WRITE
    }

    public AuthModel {
        users = Collections.unmodifiableSortedMap(users);
        roles = Collections.unmodifiableSortedMap(roles);
    }

    // Authorization

    /// Returns whether the union of the granted ranges contains the wanted range. An inverted range counts as its
    /// first key, and no range contains the empty key.
    public static boolean covers(Collection<KeyRange> granted, KeyRange wanted) {
        var order = ByteString.unsignedLexicographicalComparator();
        var at = wanted.from();
        do {
            var next = next(granted, at);
            if (next == null || at.isEmpty()) {
                return false;
            }
            if (next.end() == null) {
                return true;
            }
            at = next.end();
        } while (wanted.end() == null || order.compare(at, wanted.end()) < 0);
        return true;
    }

    private static @Nullable KeyRange next(Collection<KeyRange> granted, ByteString at) {
        return granted.stream()
                .filter(range -> !range.from().isEmpty() && range.contains(at))
                .findAny()
                .orElse(null);
    }

    /// Returns whether a log entry passes authorization.
    ///
    /// @param keysOfLease returns the keys attached to a lease
    public boolean allows(
            InternalRaftRequest request,
            LongFunction<? extends Collection<ByteString>> keysOfLease,
            @Nullable Version cluster) {
        if (!enabled) {
            return true;
        }
        var header = request.getHeader();
        if (request.hasPut()) {
            return mayPut(header, request.getPut(), keysOfLease);
        }
        if (request.hasDeleteRange()) {
            return mayDelete(header, request.getDeleteRange());
        }
        if (request.hasTxn()) {
            return mayTxn(header, request.getTxn())
                    && mayTxnRecursively(header, request.getTxn(), keysOfLease, Releases.applying(cluster));
        }
        if (request.hasLeaseRevoke()) {
            return (Feature.SKIPS_LEASE_KEYS_FOR_ROOT.in(Releases.applying(cluster)) && isRoot(header))
                    || mayWriteAll(
                            header, keysOfLease.apply(request.getLeaseRevoke().getID()));
        }
        if (request.hasAuthUserGet()) {
            return isRoot(header) || request.getAuthUserGet().getName().equals(header.getUsername());
        }
        if (request.hasAuthRoleGet()) {
            return isRoot(header)
                    || rolesOf(header.getUsername())
                            .contains(request.getAuthRoleGet().getRole());
        }
        return !isAboutAccounts(request) || request.hasAuthenticate() || isRoot(header);
    }

    /// Returns whether a user may watch a range under the current permissions. The range is encoded as in a request.
    public boolean mayWatch(String user, ByteString key, ByteString rangeEnd) {
        var header = RequestHeader.newBuilder()
                .setUsername(user)
                .setAuthRevision(revision)
                .build();
        return !enabled || may(header, Use.READ, KeyRange.of(key, rangeEnd));
    }

    /// Checks a transaction's compares, put keys and deletes. Put options, ranges and nested transactions are not
    /// checked here.
    private boolean mayTxn(RequestHeader header, TxnRequest txn) {
        var ops = new ArrayList<RequestOp>(txn.getSuccessList());
        ops.addAll(txn.getFailureList());
        return txn.getCompareList().stream()
                        .allMatch(
                                compare -> may(header, Use.READ, KeyRange.of(compare.getKey(), compare.getRangeEnd())))
                && ops.stream().allMatch(op -> switch (op.getRequestCase()) {
                    case REQUEST_PUT -> mayWrite(header, op.getRequestPut().getKey());
                    case REQUEST_DELETE_RANGE -> mayDelete(header, op.getRequestDeleteRange());
                    case REQUEST_RANGE, REQUEST_TXN, REQUEST_NOT_SET -> true;
                });
    }

    /// Checks a transaction's ranges and, if the release does so, its put options and nested transactions.
    private boolean mayTxnRecursively(
            RequestHeader header,
            TxnRequest txn,
            LongFunction<? extends Collection<ByteString>> keysOfLease,
            Version release) {
        var ops = new ArrayList<RequestOp>(txn.getSuccessList());
        ops.addAll(txn.getFailureList());
        return ops.stream().allMatch(op -> switch (op.getRequestCase()) {
            case REQUEST_PUT ->
                !Feature.CHECKS_TXN_PUT_OPTIONS.in(release) || mayPut(header, op.getRequestPut(), keysOfLease);
            case REQUEST_RANGE ->
                may(
                        header,
                        Use.READ,
                        KeyRange.of(
                                op.getRequestRange().getKey(),
                                op.getRequestRange().getRangeEnd()));
            case REQUEST_TXN ->
                !Feature.CHECKS_NESTED_TXN.in(release)
                        || (mayTxn(header, op.getRequestTxn())
                                && mayTxnRecursively(header, op.getRequestTxn(), keysOfLease, release));
            case REQUEST_DELETE_RANGE, REQUEST_NOT_SET -> true;
        });
    }

    private boolean mayPut(
            RequestHeader header, PutRequest put, LongFunction<? extends Collection<ByteString>> keysOfLease) {
        return mayWrite(header, put.getKey())
                && (put.getLease() == 0 || mayWriteAll(header, keysOfLease.apply(put.getLease())))
                && (!put.getPrevKv() || may(header, Use.READ, KeyRange.of(put.getKey(), ByteString.EMPTY)));
    }

    private boolean mayDelete(RequestHeader header, DeleteRangeRequest delete) {
        var range = KeyRange.of(delete.getKey(), delete.getRangeEnd());
        return may(header, Use.WRITE, range) && (!delete.getPrevKv() || may(header, Use.READ, range));
    }

    private boolean mayWriteAll(RequestHeader header, Collection<ByteString> keys) {
        return keys.stream().allMatch(key -> mayWrite(header, key));
    }

    private boolean mayWrite(RequestHeader header, ByteString key) {
        return may(header, Use.WRITE, KeyRange.of(key, ByteString.EMPTY));
    }

    private boolean may(RequestHeader header, Use use, KeyRange range) {
        if (header.getAuthRevision() < revision) {
            return false;
        }
        var roleNames = rolesOf(header.getUsername());
        var granted = roleNames.stream()
                .flatMap(role -> roles.getOrDefault(role, List.of()).stream())
                .filter(permission -> isFor(permission, use))
                .map(permission -> KeyRange.of(permission.getKey(), permission.getRangeEnd()))
                .toList();
        return roleNames.contains(ROOT) || covers(granted, range);
    }

    /// Returns whether a permission grants the given kind of access.
    public static boolean isFor(Permission permission, Use use) {
        return switch (permission.getPermType()) {
            case READWRITE -> true;
            case READ -> use == Use.READ;
            case WRITE -> use == Use.WRITE;
            case UNRECOGNIZED -> false;
        };
    }

    private boolean isRoot(RequestHeader header) {
        return rolesOf(header.getUsername()).contains(ROOT);
    }

    private SortedSet<String> rolesOf(String user) {
        return users.getOrDefault(user, Collections.emptySortedSet());
    }

    // State changes

    /// Returns whether a request belongs to the Auth service.
    public static boolean isAboutAccounts(InternalRaftRequest request) {
        return request.getAllFields().keySet().stream()
                .anyMatch(field -> field.getName().startsWith("auth"));
    }

    /// Returns the state after an authorized request, or this state if the request fails or changes nothing.
    public AuthModel after(InternalRaftRequest request, @Nullable Version cluster) {
        if (request.hasAuthRoleGrantPermission()
                && Feature.CHECKS_PERMISSION_RANGE.in(Releases.applying(cluster))
                && isEmpty(request.getAuthRoleGrantPermission().getPerm())) {
            return this;
        }
        if (request.hasAuthEnable()) {
            return rolesOf(ROOT).contains(ROOT) ? new AuthModel(true, revision, users, roles) : this;
        }
        if (request.hasAuthDisable()) {
            return enabled ? new AuthModel(false, revision + 1, users, roles) : this;
        }
        var changedUsers = copyOfUsers();
        var changedRoles = new TreeMap<String, List<Permission>>(roles);
        boolean changed =
                changeUsers(request, changedUsers) || changeRoles(request, changedUsers, changedRoles, cluster);
        return changed ? new AuthModel(enabled, revision + 1, changedUsers, changedRoles) : this;
    }

    private static boolean isEmpty(Permission permission) {
        var key = permission.getKey();
        return key.isEmpty() || !KeyRange.of(key, permission.getRangeEnd()).contains(key);
    }

    private SortedMap<String, SortedSet<String>> copyOfUsers() {
        var copy = new TreeMap<String, SortedSet<String>>();
        users.forEach((user, roleNames) -> copy.put(user, new TreeSet<>(roleNames)));
        return copy;
    }

    private boolean changeUsers(InternalRaftRequest request, SortedMap<String, SortedSet<String>> changed) {
        if (request.hasAuthUserAdd()) {
            var name = request.getAuthUserAdd().getName();
            return !name.isEmpty() && changed.putIfAbsent(name, new TreeSet<>()) == null;
        }
        if (request.hasAuthUserDelete()) {
            var name = request.getAuthUserDelete().getName();
            return !(enabled && name.equals(ROOT)) && changed.remove(name) != null;
        }
        if (request.hasAuthUserChangePassword()) {
            return changed.containsKey(request.getAuthUserChangePassword().getName());
        }
        if (request.hasAuthUserGrantRole()) {
            var grant = request.getAuthUserGrantRole();
            var roleNames = changed.get(grant.getUser());
            boolean isRole = grant.getRole().equals(ROOT) || roles.containsKey(grant.getRole());
            return roleNames != null && isRole && roleNames.add(grant.getRole());
        }
        if (request.hasAuthUserRevokeRole()) {
            var revoke = request.getAuthUserRevokeRole();
            boolean isRootsOwnRole =
                    revoke.getName().equals(ROOT) && revoke.getRole().equals(ROOT);
            var roleNames = changed.get(revoke.getName());
            return !(enabled && isRootsOwnRole) && roleNames != null && roleNames.remove(revoke.getRole());
        }
        return false;
    }

    private boolean changeRoles(
            InternalRaftRequest request,
            SortedMap<String, SortedSet<String>> changedUsers,
            SortedMap<String, List<Permission>> changed,
            @Nullable Version cluster) {
        if (request.hasAuthRoleAdd()) {
            var name = request.getAuthRoleAdd().getName();
            return !name.isEmpty() && changed.putIfAbsent(name, List.of()) == null;
        }
        if (request.hasAuthRoleDelete()) {
            var name = request.getAuthRoleDelete().getRole();
            if ((enabled && name.equals(ROOT)) || changed.remove(name) == null) {
                return false;
            }
            changedUsers.values().forEach(roleNames -> roleNames.remove(name));
            return true;
        }
        if (request.hasAuthRoleGrantPermission()) {
            var grant = request.getAuthRoleGrantPermission();
            var before = changed.get(grant.getName());
            if (before == null) {
                return false;
            }
            changed.put(grant.getName(), granted(before, grant.getPerm(), cluster));
            return true;
        }
        if (request.hasAuthRoleRevokePermission()) {
            var revoke = request.getAuthRoleRevokePermission();
            var before = changed.getOrDefault(revoke.getRole(), List.of());
            var rest = before.stream()
                    .filter(one -> !one.getKey().equals(revoke.getKey())
                            || !one.getRangeEnd().equals(revoke.getRangeEnd()))
                    .toList();
            return rest.size() < before.size() && changed.put(revoke.getRole(), rest) != null;
        }
        return false;
    }

    /// Returns the permissions after a grant. It replaces the first permission with the same key if the range also
    /// matches, and is added otherwise.
    private static List<Permission> granted(List<Permission> before, Permission grant, @Nullable Version cluster) {
        var order = ByteString.unsignedLexicographicalComparator();
        var after = new ArrayList<>(before);
        var first = before.stream()
                .filter(one -> order.compare(one.getKey(), grant.getKey()) >= 0)
                .findFirst()
                .orElse(null);
        if (first != null
                && first.getKey().equals(grant.getKey())
                && first.getRangeEnd().equals(grant.getRangeEnd())) {
            after.set(before.indexOf(first), grant);
        } else {
            after.add(grant);
            sort(after, Feature.STABLE_PERMISSION_ORDER.in(cluster));
        }
        return List.copyOf(after);
    }

    /// Sorts like the Go version of etcd 3.3, which for up to 12 elements runs a Shell pass with gap 6 before the
    /// insertion sort. Later Go versions run only the insertion sort.
    private static void sort(List<Permission> permissions, boolean stable) {
        var order = ByteString.unsignedLexicographicalComparator();
        for (int gap : !stable && permissions.size() <= 12 ? List.of(6, 1) : List.of(1)) {
            for (int i = gap; i < permissions.size(); i++) {
                for (int at = i; at >= gap; at -= gap) {
                    var one = permissions.get(at - gap);
                    var other = permissions.get(at);
                    if (order.compare(other.getKey(), one.getKey()) < 0) {
                        permissions.set(at - gap, other);
                        permissions.set(at, one);
                    }
                }
            }
        }
    }
}
