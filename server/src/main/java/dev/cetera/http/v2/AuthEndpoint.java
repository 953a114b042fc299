package dev.cetera.http.v2;

import dev.cetera.golang.GoStrconv;
import dev.cetera.logs.Log;
import java.util.concurrent.CompletableFuture;

/// Serves `/v2/auth` to an authorized caller: enabling and disabling auth, and the methods that users and roles share.
/// Thread-safe.
final class AuthEndpoint {
    /// The users or the roles. Errors are thrown as [V2Exception].
    interface Collection {
        String list();

        String get(String name);

        /// Creates or changes an element. Throws [IllegalArgumentException] if a field has the wrong type.
        CompletableFuture<Reply> put(String name, JsonFields body);

        CompletableFuture<Void> delete(String name);
    }

    private static final Log LOG = Log.of("etcdserver/auth");
    private static final int MAX_LOGGED_CHARS = 128;
    private static final String REVOKE_COMMAND =
            "ETCDCTL_API=2 ceteractl --username root role revoke guest --path '/*' --readwrite";

    private final AuthKeys keys;
    private final RolesEndpoint roles;

    AuthEndpoint(AuthKeys keys, RolesEndpoint roles) {
        this.keys = keys;
        this.roles = roles;
    }

    /// Serves a request for users or roles.
    ///
    /// @param name the user or role name, or empty to list all
    static CompletableFuture<Reply> serve(V2Call call, Collection collection, String name) {
        if (call.isRead()) {
            var json = name.isEmpty() ? collection.list() : collection.get(name);
            return CompletableFuture.completedFuture(Reply.json(200, json + "\n"));
        }
        if (call.method().equals("DELETE")) {
            return logChange(call, collection.delete(name).thenApply(_ -> Reply.json(200, "")));
        }
        try {
            return logChange(call, collection.put(name, JsonFields.parse(call.body(), "struct")));
        } catch (IllegalArgumentException _) {
            throw new V2Exception(400, "Invalid JSON in request body.");
        }
    }

    CompletableFuture<Reply> serveEnable(V2Call call) {
        if (call.isRead()) {
            return CompletableFuture.completedFuture(Reply.json(200, "{\"enabled\":" + keys.isEnabled() + "}\n"));
        }
        boolean enable = call.method().equals("PUT");
        var change = keys.linearize().thenCompose(_ -> {
            if (keys.isEnabled() == enable) {
                throw new V2Exception(409, enable ? "auth: already enabled" : "auth: already disabled");
            }
            return enable ? enable() : keys.setEnabled(false);
        });
        return logChange(call, change.thenApply(_ -> Reply.json(200, "")));
    }

    private CompletableFuture<Void> enable() {
        if (keys.user(User.ROOT) == null) {
            throw new V2Exception(409, "auth: No root user available, please create one");
        }
        var enabled = keys.role(Role.GUEST.name()) == null
                ? roles.create(Role.GUEST).thenCompose(_ -> keys.setEnabled(true))
                : keys.setEnabled(true);
        return enabled.thenRun(this::warnIfGuestsKeepAllKeys);
    }

    private void warnIfGuestsKeepAllKeys() {
        var guest = keys.role(Role.GUEST.name());
        boolean reads = guest != null && guest.permissions().allows("/", true, true);
        boolean writes = guest != null && guest.permissions().allows("/", false, true);
        if (reads || writes) {
            LOG.warning("v2 auth is enabled, but clients without a login can still "
                    + (reads && writes ? "read and write" : reads ? "read" : "write")
                    + " all v2 keys through the role guest; to end that, run: " + REVOKE_COMMAND);
        }
    }

    private static CompletableFuture<Reply> logChange(V2Call call, CompletableFuture<Reply> change) {
        return change.thenApply(reply -> {
            var path = call.path().substring(0, Math.min(call.path().length(), MAX_LOGGED_CHARS));
            LOG.info("changed v2 auth: " + call.method() + " " + GoStrconv.quote(path));
            return reply;
        });
    }
}
