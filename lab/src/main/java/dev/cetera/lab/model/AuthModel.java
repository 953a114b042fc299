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
    public static final AuthModel INITIAL = new AuthModel(false, 1, new TreeMap<>(), new TreeMap<>());

    /// The name of the superuser and of its role.
    public static final String ROOT = "root";

    /// The kind of access that a permission grants.
    public enum Access {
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
    public static boolean covers(Collection<KeyRange> granted, KeyRange requested) {
        var order = ByteString.unsignedLexicographicalComparator();
        var position = requested.start();
        do {
            var containing = findContaining(granted, position);
            if (containing == null || position.isEmpty()) {
                return false;
            }
            if (containing.end() == null) {
                return true;
            }
            position = containing.end();
        } while (requested.end() == null || order.compare(position, requested.end()) < 0);
        return true;
    }

    private static @Nullable KeyRange findContaining(Collection<KeyRange> granted, ByteString position) {
        return granted.stream()
                .filter(range -> !range.start().isEmpty() && range.contains(position))
                .findAny()
                .orElse(null);
    }

    /// Returns whether a log entry passes authorization.
    ///
    /// @param keysOfLease returns the keys attached to a lease
    public boolean allows(
            InternalRaftRequest request,
            LongFunction<? extends Collection<ByteString>> keysOfLease,
            @Nullable Version clusterVersion) {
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
                    && mayTxnRecursively(header, request.getTxn(), keysOfLease, Releases.appliedAt(clusterVersion));
        }
        if (request.hasLeaseRevoke()) {
            return (Feature.SKIPS_LEASE_KEYS_FOR_ROOT.in(Releases.appliedAt(clusterVersion)) && isRoot(header))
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
        return !isAuthRequest(request) || request.hasAuthenticate() || isRoot(header);
    }

    /// Returns whether a user may watch a range under the current permissions. The range is encoded as in a request.
    public boolean mayWatch(String user, ByteString key, ByteString rangeEnd) {
        var header = RequestHeader.newBuilder()
                .setUsername(user)
                .setAuthRevision(revision)
                .build();
        return !enabled || isPermitted(header, Access.READ, KeyRange.of(key, rangeEnd));
    }

    /// Checks a transaction's compares, put keys and deletes. Put options, ranges and nested transactions are not
    /// checked here.
    private boolean mayTxn(RequestHeader header, TxnRequest txn) {
        var ops = new ArrayList<RequestOp>(txn.getSuccessList());
        ops.addAll(txn.getFailureList());
        return txn.getCompareList().stream()
                        .allMatch(compare ->
                                isPermitted(header, Access.READ, KeyRange.of(compare.getKey(), compare.getRangeEnd())))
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
                isPermitted(
                        header,
                        Access.READ,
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
                && (!put.getPrevKv() || isPermitted(header, Access.READ, KeyRange.of(put.getKey(), ByteString.EMPTY)));
    }

    private boolean mayDelete(RequestHeader header, DeleteRangeRequest delete) {
        var range = KeyRange.of(delete.getKey(), delete.getRangeEnd());
        return isPermitted(header, Access.WRITE, range)
                && (!delete.getPrevKv() || isPermitted(header, Access.READ, range));
    }

    private boolean mayWriteAll(RequestHeader header, Collection<ByteString> keys) {
        return keys.stream().allMatch(key -> mayWrite(header, key));
    }

    private boolean mayWrite(RequestHeader header, ByteString key) {
        return isPermitted(header, Access.WRITE, KeyRange.of(key, ByteString.EMPTY));
    }

    private boolean isPermitted(RequestHeader header, Access access, KeyRange range) {
        if (header.getAuthRevision() < revision) {
            return false;
        }
        var roleNames = rolesOf(header.getUsername());
        var granted = roleNames.stream()
                .flatMap(role -> roles.getOrDefault(role, List.of()).stream())
                .filter(permission -> grantsAccess(permission, access))
                .map(permission -> KeyRange.of(permission.getKey(), permission.getRangeEnd()))
                .toList();
        return roleNames.contains(ROOT) || covers(granted, range);
    }

    /// Returns whether a permission grants the given kind of access.
    public static boolean grantsAccess(Permission permission, Access access) {
        return switch (permission.getPermType()) {
            case READWRITE -> true;
            case READ -> access == Access.READ;
            case WRITE -> access == Access.WRITE;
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
    public static boolean isAuthRequest(InternalRaftRequest request) {
        return request.getAllFields().keySet().stream()
                .anyMatch(field -> field.getName().startsWith("auth"));
    }

    /// Returns the state after an authorized request, or this state if the request fails or changes nothing.
    public AuthModel after(InternalRaftRequest request, @Nullable Version clusterVersion) {
        if (request.hasAuthRoleGrantPermission()
                && Feature.CHECKS_PERMISSION_RANGE.in(Releases.appliedAt(clusterVersion))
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
                changeUsers(request, changedUsers) || changeRoles(request, changedUsers, changedRoles, clusterVersion);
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

    private boolean changeUsers(InternalRaftRequest request, SortedMap<String, SortedSet<String>> changedUsers) {
        if (request.hasAuthUserAdd()) {
            var name = request.getAuthUserAdd().getName();
            return !name.isEmpty() && changedUsers.putIfAbsent(name, new TreeSet<>()) == null;
        }
        if (request.hasAuthUserDelete()) {
            var name = request.getAuthUserDelete().getName();
            return !(enabled && name.equals(ROOT)) && changedUsers.remove(name) != null;
        }
        if (request.hasAuthUserChangePassword()) {
            return changedUsers.containsKey(request.getAuthUserChangePassword().getName());
        }
        if (request.hasAuthUserGrantRole()) {
            var grant = request.getAuthUserGrantRole();
            var roleNames = changedUsers.get(grant.getUser());
            boolean roleExists = grant.getRole().equals(ROOT) || roles.containsKey(grant.getRole());
            return roleNames != null && roleExists && roleNames.add(grant.getRole());
        }
        if (request.hasAuthUserRevokeRole()) {
            var revoke = request.getAuthUserRevokeRole();
            boolean isRootsOwnRole =
                    revoke.getName().equals(ROOT) && revoke.getRole().equals(ROOT);
            var roleNames = changedUsers.get(revoke.getName());
            return !(enabled && isRootsOwnRole) && roleNames != null && roleNames.remove(revoke.getRole());
        }
        return false;
    }

    private boolean changeRoles(
            InternalRaftRequest request,
            SortedMap<String, SortedSet<String>> changedUsers,
            SortedMap<String, List<Permission>> changedRoles,
            @Nullable Version clusterVersion) {
        if (request.hasAuthRoleAdd()) {
            var name = request.getAuthRoleAdd().getName();
            return !name.isEmpty() && changedRoles.putIfAbsent(name, List.of()) == null;
        }
        if (request.hasAuthRoleDelete()) {
            var name = request.getAuthRoleDelete().getRole();
            if ((enabled && name.equals(ROOT)) || changedRoles.remove(name) == null) {
                return false;
            }
            changedUsers.values().forEach(roleNames -> roleNames.remove(name));
            return true;
        }
        if (request.hasAuthRoleGrantPermission()) {
            var grant = request.getAuthRoleGrantPermission();
            var permissions = changedRoles.get(grant.getName());
            if (permissions == null) {
                return false;
            }
            changedRoles.put(grant.getName(), withGrant(permissions, grant.getPerm(), clusterVersion));
            return true;
        }
        if (request.hasAuthRoleRevokePermission()) {
            var revoke = request.getAuthRoleRevokePermission();
            var permissions = changedRoles.getOrDefault(revoke.getRole(), List.of());
            var remaining = permissions.stream()
                    .filter(permission -> !permission.getKey().equals(revoke.getKey())
                            || !permission.getRangeEnd().equals(revoke.getRangeEnd()))
                    .toList();
            return remaining.size() < permissions.size() && changedRoles.put(revoke.getRole(), remaining) != null;
        }
        return false;
    }

    /// Returns the permissions after a grant. It replaces the first permission with the same key if the range also
    /// matches, and is added otherwise.
    private static List<Permission> withGrant(
            List<Permission> permissions, Permission grant, @Nullable Version clusterVersion) {
        var order = ByteString.unsignedLexicographicalComparator();
        var updated = new ArrayList<>(permissions);
        var first = permissions.stream()
                .filter(permission -> order.compare(permission.getKey(), grant.getKey()) >= 0)
                .findFirst()
                .orElse(null);
        if (first != null
                && first.getKey().equals(grant.getKey())
                && first.getRangeEnd().equals(grant.getRangeEnd())) {
            updated.set(permissions.indexOf(first), grant);
        } else {
            updated.add(grant);
            sort(updated, Feature.STABLE_PERMISSION_ORDER.in(clusterVersion));
        }
        return List.copyOf(updated);
    }

    /// Sorts like the Go version of etcd 3.3, which for up to 12 elements runs a Shell pass with gap 6 before the
    /// insertion sort. Later Go versions run only the insertion sort.
    private static void sort(List<Permission> permissions, boolean stable) {
        var order = ByteString.unsignedLexicographicalComparator();
        for (int gap : !stable && permissions.size() <= 12 ? List.of(6, 1) : List.of(1)) {
            for (int i = gap; i < permissions.size(); i++) {
                for (int index = i; index >= gap; index -= gap) {
                    var left = permissions.get(index - gap);
                    var right = permissions.get(index);
                    if (order.compare(right.getKey(), left.getKey()) < 0) {
                        permissions.set(index - gap, right);
                        permissions.set(index, left);
                    }
                }
            }
        }
    }
}
