package dev.cetera.http.v2;

import dev.cetera.golang.GoJson;
import dev.cetera.golang.RawText;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A user of v2 auth. The user `root` always has the role `root`. Immutable.
///
/// @param password a bcrypt hash, except in a request; empty for none
/// @param roles null if the list was never given, which etcd distinguishes from an empty one
record User(String name, String password, @Nullable List<String> roles) {
    static final String ROOT = "root";

    static User of(JsonFields fields) {
        return new User(fields.string("user"), fields.string("password"), fields.strings("roles"));
    }

    List<String> roleNames() {
        return Permissions.orEmpty(roles);
    }

    boolean hasRootRole() {
        return roleNames().contains(Role.ROOT.name());
    }

    User withImpliedRole() {
        return name.equals(ROOT) && !hasRootRole()
                ? new User(
                        name,
                        password,
                        Stream.concat(roleNames().stream(), Stream.of(Role.ROOT.name()))
                                .toList())
                : this;
    }

    User withPassword(String newPassword) {
        return new User(name, newPassword, roles);
    }

    /// Returns this user with the roles granted and revoked.
    ///
    /// @throws V2Exception if a granted role is already held, or a revoked one is not
    User change(List<String> grant, List<String> revoke) {
        var newRoles = new TreeSet<>(RawText::compare);
        newRoles.addAll(roleNames());
        for (var role : grant) {
            if (!newRoles.add(role)) {
                throw new V2Exception(409, "auth: Granting duplicate role " + role + " for user " + name);
            }
        }
        for (var role : revoke) {
            if (!newRoles.remove(role)) {
                throw new V2Exception(409, "auth: Revoking ungranted role " + role + " for user " + name);
            }
        }
        return new User(name, password, List.copyOf(newRoles));
    }

    String json() {
        return "{\"user\":" + GoJson.quote(name) + (password.isEmpty() ? "" : ",\"password\":" + GoJson.quote(password))
                + ",\"roles\":" + JsonFields.json(roles) + "}";
    }

    @Override
    public String toString() {
        return name;
    }
}
