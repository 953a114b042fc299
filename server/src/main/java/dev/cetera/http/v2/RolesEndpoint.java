package dev.cetera.http.v2;

import dev.cetera.golang.RawText;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Serves `/v2/auth/roles` to an authorized caller. Thread-safe.
final class RolesEndpoint implements AuthEndpoint.Collection {
    private static final AuthKeys.Codec<Role> CODEC = new AuthKeys.Codec<>(Role::of, Role::json);

    private final AuthKeys keys;

    RolesEndpoint(AuthKeys keys) {
        this.keys = keys;
    }

    @Override
    public String list() {
        return Stream.concat(keys.names(AuthKeys.ROLES).stream(), Stream.of(Role.ROOT.name()))
                .sorted(RawText::compare)
                .map(keys::role)
                .filter(Objects::nonNull)
                .map(Role::json)
                .collect(Collectors.joining(",", "{\"roles\":[", "]}"));
    }

    @Override
    public String get(String name) {
        var role = keys.role(name);
        if (role == null) {
            throw notFound(name);
        }
        return role.json();
    }

    @Override
    public CompletableFuture<Reply> put(String name, JsonFields body) {
        var requestedRole = Role.of(body);
        var grant = Permissions.of(body.object("grant"));
        var revoke = Permissions.of(body.object("revoke"));
        if (!requestedRole.name().equals(name)) {
            throw new V2Exception(400, "Role JSON name does not match the name in the URL");
        }
        if (grant.isEmpty() && revoke.isEmpty()) {
            return create(requestedRole).thenApply(_ -> Reply.json(201, requestedRole.json() + "\n"));
        }
        if (!requestedRole.permissions().isEmpty()) {
            throw new V2Exception(400, "Role JSON contains both permissions and grant/revoke");
        }
        requireNotRoot(name);
        return keys.update(AuthKeys.ROLES + name, CODEC, oldRole -> applyChange(oldRole, grant, revoke), notFound(name))
                .thenApply(role -> Reply.json(200, role.json() + "\n"));
    }

    CompletableFuture<Void> create(Role role) {
        requireNotRoot(role.name());
        return keys.create(
                AuthKeys.ROLES + role.name(),
                role.json(),
                new V2Exception(409, "auth: Role " + role.name() + " already exists."));
    }

    private static Role applyChange(Role oldRole, Permissions grant, Permissions revoke) {
        var newRole = new Role(oldRole.name(), oldRole.permissions().grantAndRevoke(grant, revoke));
        if (newRole.equals(oldRole)) {
            throw new V2Exception(400, "auth: Role not updated. Use grant/revoke to update the role.");
        }
        return newRole;
    }

    @Override
    public CompletableFuture<Void> delete(String name) {
        requireNotRoot(name);
        return keys.delete(AuthKeys.ROLES + name, new V2Exception(404, "auth: Role " + name + " doesn't exist."));
    }

    private static void requireNotRoot(String name) {
        if (name.equals(Role.ROOT.name())) {
            throw new V2Exception(403, "auth: Cannot modify role root: is root role.");
        }
    }

    static V2Exception notFound(String name) {
        return new V2Exception(404, "auth: Role " + name + " does not exist.");
    }
}
