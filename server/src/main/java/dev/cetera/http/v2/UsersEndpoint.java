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
                .map(this::jsonWithRoles)
                .collect(Collectors.joining(","));
        return "{\"users\":" + (users.isEmpty() ? "null" : "[" + users + "]") + "}";
    }

    @Override
    public String get(String name) {
        var user = keys.user(name);
        if (user == null) {
            throw notFound(name);
        }
        for (var role : user.roleNames()) {
            if (keys.role(role) == null) {
                throw RolesEndpoint.notFound(role);
            }
        }
        return jsonWithRoles(user);
    }

    private String jsonWithRoles(User user) {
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
        var requestedUser = User.of(body);
        var grant = body.stringsOrEmpty("grant");
        var revoke = body.stringsOrEmpty("revoke");
        if (!requestedUser.name().equals(name)) {
            throw new V2Exception(400, "User JSON name does not match the name in the URL");
        }
        boolean hasRoles = !requestedUser.roleNames().isEmpty();
        if (!grant.isEmpty() || !revoke.isEmpty()) {
            if (hasRoles) {
                throw new V2Exception(400, "User JSON contains both roles and grant/revoke");
            }
            return update(requestedUser, grant, revoke);
        }
        if (hasRoles) {
            return create(requestedUser, 200);
        }
        return keys.linearize()
                .thenCompose(_ ->
                        keys.user(name) == null ? create(requestedUser, 201) : update(requestedUser, grant, revoke));
    }

    private CompletableFuture<Reply> create(User requestedUser, int status) {
        var name = requestedUser.name();
        if (requestedUser.password().isEmpty()) {
            throw new V2Exception(400, "auth: Cannot create user " + name + " with an empty password");
        }
        var user = requestedUser.withImpliedRole();
        return passwords
                .hash(requestedUser.password())
                .thenCompose(hash -> keys.create(
                        AuthKeys.USERS + name,
                        user.withPassword(hash).json(),
                        new V2Exception(409, "auth: User " + name + " already exists.")))
                .thenApply(_ -> reply(status, user));
    }

    private CompletableFuture<Reply> update(User requestedUser, List<String> grant, List<String> revoke) {
        var hashFuture = requestedUser.password().isEmpty()
                ? CompletableFuture.completedFuture("")
                : passwords.hash(requestedUser.password());
        return hashFuture
                .thenCompose(hash -> keys.update(
                        AuthKeys.USERS + requestedUser.name(),
                        CODEC,
                        oldUser -> applyChange(oldUser, hash, grant, revoke),
                        notFound(requestedUser.name())))
                .thenApply(user -> reply(200, user));
    }

    private static User applyChange(User oldUser, String hash, List<String> grant, List<String> revoke) {
        var newUser = oldUser.change(grant, revoke).withPassword(hash.isEmpty() ? oldUser.password() : hash);
        if (newUser.equals(oldUser)) {
            throw new V2Exception(400, "auth: User not updated. Use grant/revoke/password to update the user.");
        }
        return newUser;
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

    private static V2Exception notFound(String name) {
        return new V2Exception(404, "auth: User " + name + " does not exist.");
    }
}
