package dev.cetera.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import dev.cetera.api.Refusal;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.authpb.Role;
import dev.cetera.api.authpb.User;
import dev.cetera.api.authpb.UserAddOptions;
import dev.cetera.golang.GoProtobuf;
import dev.cetera.golang.RawText;
import dev.cetera.version.ApplyRules;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The users, the roles and whether authentication is enabled. This state is replicated and stored in three buckets.
///
/// Confined to the applier, except for [#current], which reads one volatile field. Changes are applied in log order.
/// Each one increments the revision (except [#enable]) and is stored in the same bytes that etcd would store, apart
/// from password salts. A rejected change has no effect.
public final class AuthStore {
    /// The auth buckets.
    public enum Table {
        /// `authEnabled` and `authRevision`.
        SETTINGS,
        /// User name to authpb.User.
        USERS,
        /// Role name to authpb.Role.
        ROLES
    }

    /// Persists rows.
    @FunctionalInterface
    public interface RowWriter {
        /// Sets or deletes a row.
        ///
        /// @param value null deletes the row
        void store(Table table, byte[] key, byte @Nullable [] value);
    }

    /// All rows as stored in the backend.
    ///
    /// @param settings by name
    /// @param users encoded authpb.User
    /// @param roles encoded authpb.Role
    public record StoredRows(Map<String, byte[]> settings, List<byte[]> users, List<byte[]> roles) {}

    private static final String ENABLED_KEY = "authEnabled";
    private static final String REVISION_KEY = "authRevision";
    private static final byte[] AUTH_ENABLED = {1};
    private static final byte[] AUTH_DISABLED = {0};

    /// Names are backend keys, so bolt's maximum key size applies.
    private static final int MAX_NAME_BYTES = 32768;

    private final RowWriter rowWriter;
    private final TokenListener tokenListener;
    private final Supplier<@Nullable Version> clusterVersion;
    private final ApplyRules rules;
    private Map<String, User> users = Map.of();
    private Map<String, Role> roles = Map.of();
    private boolean enabled;
    private long revision;
    private volatile AuthSnapshot current;

    private AuthStore(
            RowWriter rowWriter,
            TokenListener tokenListener,
            Supplier<@Nullable Version> clusterVersion,
            ApplyRules rules,
            LoadedState loaded) {
        this.rules = rules;
        this.clusterVersion = clusterVersion;
        this.rowWriter = rowWriter;
        this.tokenListener = tokenListener;
        this.current = load(loaded);
    }

    /// The decoded auth state.
    public record LoadedState(boolean enabled, long revision, Map<String, User> users, Map<String, Role> roles) {}

    /// Decodes the stored rows.
    ///
    /// @throws InvalidProtocolBufferException if a row is malformed
    public static LoadedState read(StoredRows stored) throws InvalidProtocolBufferException {
        var users = new HashMap<String, User>();
        for (var row : stored.users()) {
            var user =
                    GoProtobuf.read(User.newBuilder(), ByteString.copyFrom(row)).build();
            users.put(RawText.of(user.getName()), user);
        }
        var roles = new HashMap<String, Role>();
        for (var row : stored.roles()) {
            var role = Role.parseFrom(row);
            roles.put(RawText.of(role.getName()), role);
        }
        var enabledBytes = stored.settings().get(ENABLED_KEY);
        var revisionBytes = stored.settings().get(REVISION_KEY);
        return new LoadedState(
                enabledBytes != null && Arrays.equals(enabledBytes, AUTH_ENABLED),
                revisionBytes != null && revisionBytes.length >= Long.BYTES
                        ? ByteBuffer.wrap(revisionBytes).getLong()
                        : 0,
                users,
                roles);
    }

    /// Creates the auth store from the loaded state. For a new database, stores the initial revision.
    ///
    /// @param clusterVersion the cluster version at the entry being applied
    public static AuthStore restore(
            LoadedState loaded,
            RowWriter rowWriter,
            TokenListener tokenListener,
            Supplier<@Nullable Version> clusterVersion,
            ApplyRules rules) {
        var authStore = new AuthStore(rowWriter, tokenListener, clusterVersion, rules, loaded);
        if (authStore.revision == 0) {
            authStore.commitRevision();
        }
        tokenListener.reset(authStore.enabled);
        return authStore;
    }

    /// Replaces the state with that of a snapshot received from another member.
    public void replaceWith(LoadedState loaded) {
        current = load(loaded);
        tokenListener.reset(enabled);
    }

    private AuthSnapshot load(LoadedState loaded) {
        users = loaded.users();
        roles = loaded.roles();
        enabled = loaded.enabled();
        revision = loaded.revision();
        return new AuthSnapshot(enabled, revision, users, roles);
    }

    /// Returns an immutable snapshot of the current state.
    public AuthSnapshot current() {
        return current;
    }

    // Enabling and disabling

    /// Enables authentication. Requires a user `root` that has been granted the role `root`; the role itself need
    /// not exist.
    public @Nullable Refusal enable() {
        if (enabled) {
            return null;
        }
        var root = users.get(AuthInfo.ROOT);
        if (root == null) {
            return Refusal.ROOT_USER_MISSING;
        }
        if (!AuthSnapshot.isRoot(root)) {
            return Refusal.ROOT_ROLE_MISSING;
        }
        enabled = true;
        rowWriter.store(Table.SETTINGS, bytes(ENABLED_KEY), AUTH_ENABLED);
        current = new AuthSnapshot(true, revision, users, roles);
        tokenListener.onAuthEnabled();
        return null;
    }

    public void disable() {
        if (enabled) {
            enabled = false;
            rowWriter.store(Table.SETTINGS, bytes(ENABLED_KEY), AUTH_DISABLED);
            commitRevision();
            tokenListener.onAuthDisabled();
        }
    }

    // Names

    /// Returns whether a name is too long for a user or a role.
    public static boolean isTooLong(String name) {
        return bytes(name).length > MAX_NAME_BYTES;
    }

    // Users

    /// Returns the error that adding a user with this name would cause, or null.
    public @Nullable Refusal validateNewUser(String name) {
        if (name.isEmpty()) {
            return Refusal.USER_EMPTY;
        }
        if (isTooLong(name)) {
            return Refusal.REQUEST_TOO_LARGE;
        }
        return users.containsKey(name) ? Refusal.USER_EXISTS : null;
    }

    /// Adds a user without roles.
    ///
    /// @param hash the password hash
    /// @param options null to store none
    public @Nullable Refusal addUser(String name, ByteString hash, @Nullable UserAddOptions options) {
        var refusal = validateNewUser(name);
        if (refusal != null) {
            return refusal;
        }
        var user = User.newBuilder().setName(RawText.bytes(name)).setPassword(hash);
        put((options == null ? user : user.setOptions(options)).build());
        commitRevision();
        return null;
    }

    public @Nullable Refusal deleteUser(String name) {
        if (enabled && name.equals(AuthInfo.ROOT)) {
            return Refusal.INVALID_AUTH_MANAGEMENT;
        }
        if (!users.containsKey(name)) {
            return Refusal.USER_NOT_FOUND;
        }
        var remaining = new HashMap<>(users);
        remaining.remove(name);
        users = remaining;
        rowWriter.store(Table.USERS, bytes(name), null);
        commitRevision();
        tokenListener.invalidateUser(name);
        return null;
    }

    /// Changes a user's password and invalidates the user's tokens.
    ///
    /// @param hash the hash of the new password
    public @Nullable Refusal changePassword(String name, ByteString hash) {
        var user = users.get(name);
        if (user == null) {
            return Refusal.USER_NOT_FOUND;
        }
        var updated = withRoles(user, user.getRolesList()).toBuilder().setPassword(hash);
        if (user.getOptions().getNoPassword() && !rules.has(Feature.USER_OPTIONS)) {
            updated.clearOptions();
        }
        put(updated.build());
        commitRevision();
        tokenListener.invalidateUser(name);
        return null;
    }

    /// Grants a role to a user. Granting a role that the user already has is a no-op.
    public @Nullable Refusal grantRole(String name, String role) {
        var user = users.get(name);
        if (user == null) {
            return Refusal.USER_NOT_FOUND;
        }
        if (!role.equals(AuthInfo.ROOT) && !roles.containsKey(role)) {
            return Refusal.ROLE_NOT_FOUND;
        }
        if (user.getRolesList().contains(role)) {
            return null;
        }
        var newRoles = new ArrayList<>(user.getRolesList());
        newRoles.add(role);
        newRoles.sort(RawText::compare);
        put(withRoles(user, newRoles));
        commitRevision();
        return null;
    }

    public @Nullable Refusal revokeRole(String name, String role) {
        if (enabled && name.equals(AuthInfo.ROOT) && role.equals(AuthInfo.ROOT)) {
            return Refusal.INVALID_AUTH_MANAGEMENT;
        }
        var user = users.get(name);
        if (user == null) {
            return Refusal.USER_NOT_FOUND;
        }
        if (!user.getRolesList().contains(role)) {
            return Refusal.ROLE_NOT_GRANTED;
        }
        put(withoutRole(user, role));
        commitRevision();
        return null;
    }

    /// Returns a copy of the user with the given roles, without the fields that etcd does not know at the cluster
    /// version. `no_password` is kept, because newer members keep it and it matters only when the password is
    /// changed.
    private User withRoles(User user, List<String> roles) {
        var builder = User.newBuilder()
                .setName(user.getName())
                .setPassword(user.getPassword())
                .addAllRoles(roles);
        if (user.getOptions().getNoPassword() || (user.hasOptions() && Feature.USER_OPTIONS.in(clusterVersion.get()))) {
            builder.setOptions(user.getOptions());
        }
        return builder.build();
    }

    private User withoutRole(User user, String role) {
        return withRoles(
                user,
                user.getRolesList().stream().filter(name -> !name.equals(role)).toList());
    }

    // Roles

    public @Nullable Refusal addRole(String name) {
        if (name.isEmpty()) {
            return Refusal.ROLE_EMPTY;
        }
        if (isTooLong(name)) {
            return Refusal.REQUEST_TOO_LARGE;
        }
        if (roles.containsKey(name)) {
            return Refusal.ROLE_EXISTS;
        }
        put(Role.newBuilder().setName(RawText.bytes(name)).build());
        commitRevision();
        return null;
    }

    /// Deletes a role and revokes it from all users.
    public @Nullable Refusal deleteRole(String name) {
        if (enabled && name.equals(AuthInfo.ROOT)) {
            return Refusal.INVALID_AUTH_MANAGEMENT;
        }
        if (!roles.containsKey(name)) {
            return Refusal.ROLE_NOT_FOUND;
        }
        var remaining = new HashMap<>(roles);
        remaining.remove(name);
        roles = remaining;
        rowWriter.store(Table.ROLES, bytes(name), null);
        for (var user : List.copyOf(users.values())) {
            if (user.getRolesList().contains(name)) {
                put(withoutRole(user, name));
            }
        }
        commitRevision();
        return null;
    }

    /// Returns whether a permission covers no keys: its key is empty, or its range end is not after its key.
    public static boolean coversNoKeys(Permission permission) {
        var rangeSet = new KeyRangeSet.Builder();
        rangeSet.add(permission.getKey().toByteArray(), permission.getRangeEnd().toByteArray());
        return rangeSet.build().isEmpty();
    }

    /// Grants a permission on a key range, or changes the type of an existing permission on the same range.
    public @Nullable Refusal grantPermission(String name, @Nullable Permission permission) {
        if (permission == null) {
            return Refusal.PERMISSION_NOT_GIVEN;
        }
        if (coversNoKeys(permission) && rules.has(Feature.CHECKS_PERMISSION_RANGE)) {
            return Refusal.INVALID_AUTH_MANAGEMENT;
        }
        var role = roles.get(name);
        if (role == null) {
            return Refusal.ROLE_NOT_FOUND;
        }
        var stableOrder = new ArrayList<>(role.getKeyPermissionList());
        var unstableOrder = new ArrayList<>(stableOrder);
        PermissionOrder.put(stableOrder, permission, true);
        PermissionOrder.put(unstableOrder, permission, false);
        var permissions = stableOrder.equals(unstableOrder) || rules.has(Feature.STABLE_PERMISSION_ORDER)
                ? stableOrder
                : unstableOrder;
        put(role.toBuilder()
                .clearKeyPermission()
                .addAllKeyPermission(permissions)
                .build());
        commitRevision();
        return null;
    }

    /// Revokes the permission with exactly this key and range end.
    public @Nullable Refusal revokePermission(String name, ByteString key, ByteString end) {
        var role = roles.get(name);
        if (role == null) {
            return Refusal.ROLE_NOT_FOUND;
        }
        var remaining = role.getKeyPermissionList().stream()
                .filter(permission -> !permission.getKey().equals(key)
                        || !permission.getRangeEnd().equals(end))
                .toList();
        if (remaining.size() == role.getKeyPermissionCount()) {
            return Refusal.PERMISSION_NOT_GRANTED;
        }
        put(role.toBuilder().clearKeyPermission().addAllKeyPermission(remaining).build());
        commitRevision();
        return null;
    }

    // Tokens

    /// Registers a token for a user whose password has been verified.
    ///
    /// @param token empty if the token provider is stateless
    public @Nullable Refusal authenticate(String name, String token) {
        if (!enabled) {
            return Refusal.AUTH_NOT_ENABLED;
        }
        if (!users.containsKey(name) || current.hasNoPassword(name)) {
            return Refusal.AUTH_FAILED;
        }
        // A name that is not valid UTF-8 cannot be sent as the user name in a request header.
        if (!token.isEmpty() && RawText.isValidUtf8(name)) {
            tokenListener.onTokenIssued(token, name);
        }
        return null;
    }

    // Queries, in log order

    /// Returns the roles of a user, or null if the user does not exist.
    public @Nullable List<String> rolesOf(String user) {
        var storedUser = users.get(user);
        return storedUser == null ? null : storedUser.getRolesList();
    }

    /// Returns the permissions of a role, or null if the role does not exist.
    public @Nullable List<Permission> permissionsOf(String role) {
        var storedRole = roles.get(role);
        return storedRole == null ? null : storedRole.getKeyPermissionList();
    }

    public List<String> userNames() {
        return current.userNames();
    }

    public List<String> roleNames() {
        return current.roleNames();
    }

    // Persistence

    private void put(User user) {
        var updated = new HashMap<>(users);
        updated.put(RawText.of(user.getName()), user);
        users = updated;
        rowWriter.store(Table.USERS, user.getName().toByteArray(), encode(user));
    }

    private static byte[] encode(User user) {
        if (user.getRolesList().stream().allMatch(RawText::isValidUtf8)) {
            return user.toByteArray();
        }
        var names = UnknownFieldSet.Field.newBuilder();
        user.getRolesList().forEach(role -> names.addLengthDelimited(RawText.bytes(role)));
        return user.toBuilder()
                .clearRoles()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(User.ROLES_FIELD_NUMBER, names.build())
                        .build())
                .build()
                .toByteArray();
    }

    private void put(Role role) {
        var updated = new HashMap<>(roles);
        updated.put(RawText.of(role.getName()), role);
        roles = updated;
        rowWriter.store(Table.ROLES, role.getName().toByteArray(), role.toByteArray());
    }

    private void commitRevision() {
        revision++;
        rowWriter.store(
                Table.SETTINGS,
                bytes(REVISION_KEY),
                ByteBuffer.allocate(Long.BYTES).putLong(revision).array());
        current = new AuthSnapshot(enabled, revision, users, roles);
    }

    private static byte[] bytes(String text) {
        return RawText.bytes(text).toByteArray();
    }
}
