package dev.cetera.console.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.client.Auth;
import dev.cetera.client.Code;
import dev.cetera.client.EtcdException;
import dev.cetera.client.KeyRange;
import dev.cetera.console.value.ByteText;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Lists users and roles. Each needs its own request, so the listing is limited. Thread-safe.
public final class UsersAndRoles {
    private static final int MAX_LISTED = 200;

    private final Auth auth;

    /// A user and its roles.
    public record User(String name, List<String> roles) {}

    /// The kind of key range that a permission covers.
    public enum Scope {
        KEY,
        PREFIX,
        FROM,
        RANGE,
        ALL
    }

    /// A permission of a role.
    public record Grant(Auth.Access access, Scope scope, String key, String end) {}

    /// A role and its permissions.
    public record Role(String name, List<Grant> grants) {}

    /// The first users and roles that match a filter, and the total numbers of matches.
    ///
    /// @param enabled whether authentication is enabled; null if the cluster cannot report it
    public record Listing(
            @Nullable Boolean enabled, List<User> users, int userCount, List<Role> roles, int roleCount) {}

    public UsersAndRoles(Auth auth) {
        this.auth = auth;
    }

    /// Lists the users and roles whose names contain `filter`.
    public Listing list(String filter) {
        var users = filterNames(auth.users(), filter);
        var roles = filterNames(auth.roles(), filter);
        return new Listing(
                enabled(),
                users.stream().limit(MAX_LISTED).map(this::user).toList(),
                users.size(),
                roles.stream().limit(MAX_LISTED).map(this::role).toList(),
                roles.size());
    }

    private static List<String> filterNames(Auth.NamesResponse response, String filter) {
        return response.names().stream().filter(name -> name.contains(filter)).toList();
    }

    private @Nullable Boolean enabled() {
        try {
            return auth.status().enabled();
        } catch (EtcdException e) {
            if (e.code() != Code.UNIMPLEMENTED) {
                throw e;
            }
            return null;
        }
    }

    private User user(String name) {
        return new User(
                escape(name),
                auth.user(name).roles().stream().map(UsersAndRoles::escape).toList());
    }

    private Role role(String name) {
        return new Role(
                escape(name),
                auth.role(name).permissions().stream().map(UsersAndRoles::grant).toList());
    }

    static Grant grant(Auth.Permission permission) {
        var keys = permission.keys();
        return new Grant(permission.access(), scope(keys), ByteText.of(keys.key()), ByteText.of(keys.end()));
    }

    private static Scope scope(KeyRange keys) {
        if (keys.isSingle()) {
            return Scope.KEY;
        }
        if (keys.isOpen()) {
            return keys.key().isEmpty() || keys.equals(KeyRange.all()) ? Scope.ALL : Scope.FROM;
        }
        return keys.end().equals(keys.key().prefixEnd()) ? Scope.PREFIX : Scope.RANGE;
    }

    private static String escape(String name) {
        return ByteText.ofValue(name.getBytes(UTF_8));
    }
}
