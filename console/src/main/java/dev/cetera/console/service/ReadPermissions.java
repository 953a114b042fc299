package dev.cetera.console.service;

import dev.cetera.api.Refusal;
import dev.cetera.client.Auth;
import dev.cetera.client.EtcdException;
import dev.cetera.client.GetOption;
import dev.cetera.client.KV;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Op;
import dev.cetera.client.RefusedException;
import dev.cetera.client.Txn;
import dev.cetera.console.service.ConsoleException.Reason;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Finds the keys that the console's user may read. etcd lets every user read its own roles and their permissions.
/// Thread-safe.
public final class ReadPermissions {
    private static final Duration CACHE_TTL = Duration.ofSeconds(3);
    private static final int MAX_LISTED = 20;

    private final KV kv;
    private final Auth auth;
    private final @Nullable String user;
    private final Cached<KeyScope> scope = new Cached<>(CACHE_TTL, this::resolve);
    private volatile KeyScope lastScope = KeyScope.ALL;

    /// The first readable ranges, and how many there are.
    ///
    /// @param restricted false if the user may read all keys, or if its permissions are unknown
    public record Summary(boolean restricted, List<UsersAndRoles.Grant> ranges, int rangeCount) {}

    /// Creates the service.
    ///
    /// @param user the name of the login or of the client certificate; null if unknown
    public ReadPermissions(KV kv, Auth auth, @Nullable String user) {
        this.kv = kv;
        this.auth = auth;
        this.user = user;
    }

    /// Returns the readable keys. If they are unknown it returns all keys, and the cluster decides on each request.
    public KeyScope scope() {
        var current = scope.get();
        lastScope = current;
        return current;
    }

    /// Returns the last result of [#scope], or all keys if there is none. Reading roles needs a quorum, and this does
    /// not. Members still check each read against their own copy of the permissions.
    public KeyScope lastScope() {
        return lastScope;
    }

    /// Describes a scope for the page.
    public static Summary summary(KeyScope readable) {
        var ranges = readable.ranges();
        var grants = ranges.stream()
                .limit(MAX_LISTED)
                .map(range -> range.end().equals(range.key().next()) ? KeyRange.of(range.key()) : range)
                .map(range -> UsersAndRoles.grant(new Auth.Permission(Auth.Access.READ, range)))
                .toList();
        return new Summary(!ranges.equals(KeyScope.ALL.ranges()), grants, ranges.size());
    }

    private KeyScope resolve() {
        if (mayReadAll() || user == null) {
            return KeyScope.ALL;
        }
        return KeyScope.of(roles(user).stream()
                .flatMap(role -> permissions(role).stream())
                .filter(permission -> permission.access() != Auth.Access.WRITE)
                .map(Auth.Permission::keys)
                .toList());
    }

    /// etcd checks the permissions of both branches of a transaction, so this reads no key.
    private boolean mayReadAll() {
        try {
            var _ = kv.commit(Txn.of().otherwise(Op.get(KeyRange.all(), GetOption.DEFAULTS.withCountOnly())));
            return true;
        } catch (EtcdException e) {
            if (ConsoleException.reason(e) != Reason.NO_PERMISSION) {
                throw e;
            }
            return false;
        }
    }

    private List<String> roles(String name) {
        try {
            return auth.user(name).roles();
        } catch (RefusedException e) {
            if (e.is(Refusal.USER_NOT_FOUND) || e.is(Refusal.RAW_USER_NOT_FOUND)) {
                throw new ConsoleException(
                        Reason.NO_USER, "the cluster has no user " + name + "; " + ConsoleException.LOGIN_ADVICE);
            }
            throw e;
        }
    }

    private List<Auth.Permission> permissions(String role) {
        try {
            return auth.role(role).permissions();
        } catch (RefusedException e) {
            if (e.is(Refusal.ROLE_NOT_FOUND)) {
                return List.of();
            }
            throw e;
        }
    }
}
