package dev.cetera.http.v2;

import dev.cetera.golang.GoJson;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/// Serves `/v2/auth/users` to an authorized caller. Thread-safe.
final class UsersEndpoint implements AuthEndpoint.Collection {
    private static final AuthKeys.Codec<User> CODEC =
            new AuthKeys.Codec<>(fields -> User.of(fields).withImpliedRole(), User::json);

    private final AuthKeys keys;
    private final Passwords passwords;

    UsersEndpoint(AuthKeys keys, Passwords passwords) {
        this.keys = keys;
        this.passwords = passwords;
    }

    @Override
    public String list() {
        var users = keys.names(AuthKeys.USERS).stream()
                .map(keys::user)
                .filter(Objects::nonNull)
                .map(this::withRoles)
                .collect(Collectors.joining(","));
        return "{\"users\":" + (users.isEmpty() ? "null" : "[" + users + "]") + "}";
    }

    @Override
    public String get(String name) {
        var user = keys.user(name);
        if (user == null) {
            throw missing(name);
        }
        for (var role : user.roleNames()) {
            if (keys.role(role) == null) {
                throw RolesEndpoint.missing(role);
            }
        }
        return withRoles(user);
    }

    private String withRoles(User user) {
        var roles = user.roleNames().stream()
                .distinct()
                .map(keys::role)
                .filter(Objects::nonNull)
                .map(Role::json)
                .collect(Collectors.joining(","));
        return "{\"user\":" + GoJson.quote(user.name()) + (roles.isEmpty() ? "" : ",\"roles\":[" + roles + "]") + "}";
    }

    @Override
    public CompletableFuture<Reply> put(String name, JsonFields body) {
        var given = User.of(body);
        var grant = body.stringsOrEmpty("grant");
        var revoke = body.stringsOrEmpty("revoke");
        if (!given.name().equals(name)) {
            throw new V2Exception(400, "User JSON name does not match the name in the URL");
        }
        boolean hasRoles = !given.roleNames().isEmpty();
        if (!grant.isEmpty() || !revoke.isEmpty()) {
            if (hasRoles) {
                throw new V2Exception(400, "User JSON contains both roles and grant/revoke");
            }
            return update(given, grant, revoke);
        }
        if (hasRoles) {
            return create(given, 200);
        }
        return keys.linearize()
                .thenCompose(_ -> keys.user(name) == null ? create(given, 201) : update(given, grant, revoke));
    }

    private CompletableFuture<Reply> create(User given, int status) {
        var name = given.name();
        if (given.password().isEmpty()) {
            throw new V2Exception(400, "auth: Cannot create user " + name + " with an empty password");
        }
        var user = given.withImpliedRole();
        return passwords
                .hash(given.password())
                .thenCompose(hash -> keys.create(
                        AuthKeys.USERS + name,
                        user.withPassword(hash).json(),
                        new V2Exception(409, "auth: User " + name + " already exists.")))
                .thenApply(_ -> reply(status, user));
    }

    private CompletableFuture<Reply> update(User given, List<String> grant, List<String> revoke) {
        var hashed =
                given.password().isEmpty() ? CompletableFuture.completedFuture("") : passwords.hash(given.password());
        return hashed.thenCompose(hash -> keys.update(
                        AuthKeys.USERS + given.name(),
                        CODEC,
                        old -> changed(old, hash, grant, revoke),
                        missing(given.name())))
                .thenApply(user -> reply(200, user));
    }

    private static User changed(User old, String hash, List<String> grant, List<String> revoke) {
        var changed = old.change(grant, revoke).withPassword(hash.isEmpty() ? old.password() : hash);
        if (changed.equals(old)) {
            throw new V2Exception(400, "auth: User not updated. Use grant/revoke/password to update the user.");
        }
        return changed;
    }

    private static Reply reply(int status, User user) {
        return Reply.json(status, user.withPassword("").json() + "\n");
    }

    @Override
    public CompletableFuture<Void> delete(String name) {
        if (name.equals(User.ROOT) && keys.isEnabled()) {
            throw new V2Exception(403, "auth: Cannot delete root user while auth is enabled.");
        }
        return keys.delete(AuthKeys.USERS + name, new V2Exception(404, "auth: User " + name + " does not exist"));
    }

    private static V2Exception missing(String name) {
        return new V2Exception(404, "auth: User " + name + " does not exist.");
    }
}
