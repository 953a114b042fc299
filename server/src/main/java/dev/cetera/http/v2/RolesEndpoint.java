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
            throw missing(name);
        }
        return role.json();
    }

    @Override
    public CompletableFuture<Reply> put(String name, JsonFields body) {
        var given = Role.of(body);
        var grant = Permissions.of(body.object("grant"));
        var revoke = Permissions.of(body.object("revoke"));
        if (!given.name().equals(name)) {
            throw new V2Exception(400, "Role JSON name does not match the name in the URL");
        }
        if (grant.isEmpty() && revoke.isEmpty()) {
            return create(given).thenApply(_ -> Reply.json(201, given.json() + "\n"));
        }
        if (!given.permissions().isEmpty()) {
            throw new V2Exception(400, "Role JSON contains both permissions and grant/revoke");
        }
        requireNotRoot(name);
        return keys.update(AuthKeys.ROLES + name, CODEC, old -> changed(old, grant, revoke), missing(name))
                .thenApply(role -> Reply.json(200, role.json() + "\n"));
    }

    CompletableFuture<Void> create(Role role) {
        requireNotRoot(role.name());
        return keys.create(
                AuthKeys.ROLES + role.name(),
                role.json(),
                new V2Exception(409, "auth: Role " + role.name() + " already exists."));
    }

    private static Role changed(Role old, Permissions grant, Permissions revoke) {
        var changed = new Role(old.name(), old.permissions().change(grant, revoke));
        if (changed.equals(old)) {
            throw new V2Exception(400, "auth: Role not updated. Use grant/revoke to update the role.");
        }
        return changed;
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

    static V2Exception missing(String name) {
        return new V2Exception(404, "auth: Role " + name + " does not exist.");
    }
}
