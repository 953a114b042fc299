package dev.cetera.auth;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.authpb.Role;
import dev.cetera.api.authpb.User;
import dev.cetera.golang.RawText;
import dev.cetera.version.ApplyRules;
import dev.cetera.version.Feature;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// The users' permissions at one auth revision. Thread-safe: immutable except for a cache of its own results.
///
/// While authentication is disabled, every check succeeds (returns null).
public final class AuthSnapshot {
    /// The heap overhead of one user, role, grant or permission, excluding its contents.
    private static final long ITEM_BYTES = 128;

    private final boolean enabled;
    private final long revision;
    private final Map<String, User> users;
    private final Map<String, Role> roles;
    private final ConcurrentHashMap<String, PermittedRanges> rangeCache = new ConcurrentHashMap<>();

    /// Caches [#bytes]; negative until it is computed.
    private volatile long bytes = -1;

    /// The key ranges that a user may read and write.
    private record PermittedRanges(KeyRangeSet readable, KeyRangeSet writable) {}

    /// The kind of access that is checked.
    enum AccessKind {
        READ,
        WRITE
    }

    /// @param users by name; must not be modified afterward
    /// @param roles by name; must not be modified afterward
    AuthSnapshot(boolean enabled, long revision, Map<String, User> users, Map<String, Role> roles) {
        this.enabled = enabled;
        this.revision = revision;
        this.users = users;
        this.roles = roles;
    }

    /// Returns whether authentication is enabled.
    public boolean isEnabled() {
        return enabled;
    }

    /// Returns the auth revision, which starts at 1 and increases with every change to users, roles or permissions.
    public long revision() {
        return revision;
    }

    /// Returns the estimated heap usage of all users and roles, including each user's cached permissions.
    public long bytes() {
        long sum = bytes;
        if (sum < 0) {
            sum = 0;
            for (var role : roles.values()) {
                sum += bytes(role);
            }
            for (var user : users.values()) {
                sum += itemBytes(user.getSerializedSize());
                for (var name : user.getRolesList()) {
                    var role = roles.get(name);
                    sum += role == null ? ITEM_BYTES : bytes(role);
                }
            }
            bytes = sum;
        }
        return sum;
    }

    /// Returns what a user, role, grant or permission with this encoded size adds to [#bytes]. Names are held as
    /// bytes and as strings, and permission keys once for reading and once for writing.
    public static long itemBytes(int encodedSize) {
        return ITEM_BYTES + 2L * encodedSize;
    }

    /// Returns what granting a role to a user adds to [#bytes].
    public long grantBytes(String role) {
        var storedRole = roles.get(role);
        return storedRole == null ? 0 : bytes(storedRole);
    }

    /// Returns the number of copies of a role's permissions that [#bytes] counts.
    public long permissionCopyCount(String role) {
        return 1
                + users.values().stream()
                        .filter(user -> user.getRolesList().contains(role))
                        .count();
    }

    private static long bytes(Role role) {
        return itemBytes(role.getSerializedSize()) + ITEM_BYTES * role.getKeyPermissionCount();
    }

    /// Returns the bcrypt hash of a user's password, or null if the user does not exist.
    public @Nullable ByteString passwordHash(String user) {
        var storedUser = users.get(user);
        return storedUser == null ? null : storedUser.getPassword();
    }

    /// Returns whether a user was created with `no_password`, and so cannot authenticate with a password.
    public boolean hasNoPassword(String user) {
        var storedUser = users.get(user);
        return storedUser != null && storedUser.getOptions().getNoPassword();
    }

    /// Returns the user names in byte order.
    List<String> userNames() {
        return sorted(users.keySet());
    }

    /// Returns the role names in byte order.
    List<String> roleNames() {
        return sorted(roles.keySet());
    }

    private static List<String> sorted(Collection<String> names) {
        return names.stream().sorted(RawText::compare).toList();
    }

    // Permission checks: null means permitted

    /// Returns the end of the user's writable range that contains `key`, or null if it is unbounded. `key` must be
    /// writable.
    byte @Nullable [] writableRangeEnd(AuthInfo authInfo, byte[] key) {
        var user = users.get(authInfo.user());
        return user == null || isRoot(user)
                ? null
                : cachedRanges(user, authInfo).writable().endOfSpanContaining(key);
    }

    /// Checks access to all keys of a range.
    ///
    /// @param end as in a request: empty for a single key, one zero byte for no upper bound
    @Nullable
    Refusal checkRange(AuthInfo authInfo, byte[] key, byte[] end, AccessKind kind, ApplyRules rules) {
        if (!enabled) {
            return null;
        }
        if (authInfo.revision() == 0) {
            return Refusal.USER_EMPTY;
        }
        if (Long.compareUnsigned(authInfo.revision(), revision) < 0) {
            return Refusal.OLD_AUTH_REVISION;
        }
        var user = users.get(authInfo.user());
        if (user == null) {
            return Refusal.PERMISSION_DENIED;
        }
        if (isRoot(user)) {
            return null;
        }
        var permittedRanges = cachedRanges(user, authInfo);
        var rangeSet = kind == AccessKind.READ ? permittedRanges.readable() : permittedRanges.writable();
        boolean permitted = rangeSet.covers(key, end)
                && (!PermissionTree.isInverted(key, end) || permitsInverted(permissions(user, kind), key, end, rules));
        return permitted ? null : Refusal.PERMISSION_DENIED;
    }

    private static boolean permitsInverted(List<Permission> permissions, byte[] key, byte[] end, ApplyRules rules) {
        boolean withEndOrder = new PermissionTree(permissions, true).permitsInverted(key, end);
        boolean withInsertionOrder = new PermissionTree(permissions, false).permitsInverted(key, end);
        return (withEndOrder == withInsertionOrder || rules.has(Feature.PERMISSION_TREE_ORDERS_ENDS))
                ? withEndOrder
                : withInsertionOrder;
    }

    private PermittedRanges cachedRanges(User user, AuthInfo authInfo) {
        return rangeCache.computeIfAbsent(authInfo.user(), _ -> permittedRangesOf(user));
    }

    private PermittedRanges permittedRangesOf(User user) {
        return new PermittedRanges(rangesOf(user, AccessKind.READ), rangesOf(user, AccessKind.WRITE));
    }

    private KeyRangeSet rangesOf(User user, AccessKind kind) {
        var ranges = new KeyRangeSet.Builder();
        for (var permission : permissions(user, kind)) {
            ranges.add(
                    permission.getKey().toByteArray(), permission.getRangeEnd().toByteArray());
        }
        return ranges.build();
    }

    /// Returns the user's permissions of one kind, ordered by role and then by position within the role.
    private List<Permission> permissions(User user, AccessKind kind) {
        var type = kind == AccessKind.READ ? Permission.Type.READ : Permission.Type.WRITE;
        var permissions = new ArrayList<Permission>();
        for (var name : user.getRolesList()) {
            for (var permission :
                    roles.getOrDefault(name, Role.getDefaultInstance()).getKeyPermissionList()) {
                if (permission.getPermType() == type || permission.getPermType() == Permission.Type.READWRITE) {
                    permissions.add(permission);
                }
            }
        }
        return permissions;
    }

    /// Checks that the user has the root role. As in etcd, the request's auth revision is not checked.
    public @Nullable Refusal isRoot(AuthInfo authInfo) {
        if (!enabled) {
            return null;
        }
        if (authInfo.user().isEmpty()) {
            return Refusal.USER_EMPTY;
        }
        var user = users.get(authInfo.user());
        if (user == null) {
            return Refusal.USER_NOT_FOUND;
        }
        return isRoot(user) ? null : Refusal.PERMISSION_DENIED;
    }

    /// Checks that the request is authenticated as an existing user.
    public @Nullable Refusal requireUser(AuthInfo authInfo) {
        if (!enabled) {
            return null;
        }
        if (authInfo.user().isEmpty()) {
            return Refusal.USER_EMPTY;
        }
        return users.containsKey(authInfo.user()) ? null : Refusal.PERMISSION_DENIED;
    }

    boolean hasRole(String user, String role) {
        var storedUser = users.get(user);
        return storedUser != null && storedUser.getRolesList().contains(role);
    }

    static boolean isRoot(User user) {
        return user.getRolesList().contains(AuthInfo.ROOT);
    }
}
