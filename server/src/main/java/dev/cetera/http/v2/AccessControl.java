package dev.cetera.http.v2;

import com.google.protobuf.ByteString;
import dev.cetera.golang.GoBase64;
import dev.cetera.golang.RawText;
import dev.cetera.logs.Log;
import dev.cetera.node.Node;
import dev.cetera.rpc.call.Client;
import dev.cetera.v2.V2Error;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/// Authorizes v2 requests against this member's copy of the v2 users and roles.
///
/// v3 auth does not cover the v2 store. While only v3 auth is enabled, the store is therefore closed, unless the
/// operator has asked for the v2 API explicitly.
///
/// Thread-safe; no method blocks. The futures fail with a [V2Exception] if access is denied.
final class AccessControl {
    private static final Log LOG = Log.of("etcdserver/api/v2http");
    private static final String DENIED = "Insufficient credentials";
    private static final String CLOSED_BY_V3_AUTH =
            "v3 auth is enabled and v2 auth is not; use --enable-v2 to serve the v2 store";
    private static final String BASIC = "Basic ";

    private final Node node;
    private final AuthKeys keys;
    private final Passwords passwords;
    private final boolean explicitlyEnabled;
    private final AtomicBoolean warned = new AtomicBoolean();

    AccessControl(Node node, AuthKeys keys, Passwords passwords, boolean explicitlyEnabled) {
        this.node = node;
        this.keys = keys;
        this.passwords = passwords;
        this.explicitlyEnabled = explicitlyEnabled;
    }

    /// Requires permission to access a key.
    ///
    /// @param key the path after `/v2/keys`, as it was sent
    CompletableFuture<Void> requireKey(V2Call call, String key, boolean recursive) {
        if (!keys.isEnabled()) {
            return isClosed() ? rejectAsClosed(keyError(CLOSED_BY_V3_AUTH)) : CompletableFuture.completedFuture(null);
        }
        Predicate<Role> allows =
                role -> role.equals(Role.ROOT) || role.permissions().allows(key, call.isRead(), recursive);
        return roles(call, List.of(Role.GUEST.name())).thenAccept(roleNames -> {
            if (roleNames.stream().map(keys::role).filter(Objects::nonNull).noneMatch(allows)) {
                throw new V2Exception(keyError(DENIED));
            }
        });
    }

    /// Returns the client of a call that [#requireKey] has accepted, and whose user it has therefore verified.
    Client verifiedClient(V2Call call) {
        return new Client(keys.isEnabled() ? claimedUser(call) : "", call.connection());
    }

    private static Reply keyError(String cause) {
        return Reply.error(new V2Error(V2Error.Code.UNAUTHORIZED, cause, 0));
    }

    /// Requires permission to manage users and roles, or to enable and disable auth. A closed store rejects these
    /// requests too, or any client could open it by enabling v2 auth.
    CompletableFuture<Void> requireAdministrator(V2Call call) {
        return isClosed() && !keys.isEnabled()
                ? rejectAsClosed(Reply.message(401, CLOSED_BY_V3_AUTH))
                : requireRoot(call);
    }

    CompletableFuture<Void> requireRoot(V2Call call) {
        if (!keys.isEnabled()) {
            return CompletableFuture.completedFuture(null);
        }
        return roles(call, List.of()).thenAccept(roleNames -> {
            if (!roleNames.contains(Role.ROOT.name())) {
                throw new V2Exception(401, DENIED);
            }
        });
    }

    private boolean isClosed() {
        return !explicitlyEnabled && node.isAuthEnabled();
    }

    /// Rejects a request to the closed store. With several members the status is 503: clients fail over only after
    /// a 5xx, and an etcd member of the cluster would serve them.
    private CompletableFuture<Void> rejectAsClosed(Reply reply) {
        if (warned.compareAndSet(false, true)) {
            LOG.warning("refused a v2 request: " + CLOSED_BY_V3_AUTH);
        }
        return CompletableFuture.failedFuture(
                new V2Exception(node.members().size() > 1 ? reply.withStatus(503) : reply));
    }

    /// Returns the caller's roles, which are none if its credentials are wrong.
    ///
    /// @param anonymousRoles the roles of a caller without credentials
    private CompletableFuture<List<String>> roles(V2Call call, List<String> anonymousRoles) {
        var header = call.header("Authorization");
        if (header.isEmpty()) {
            var user = call.commonName() == null ? null : keys.user(call.commonName());
            return CompletableFuture.completedFuture(user == null ? anonymousRoles : user.roleNames());
        }
        var credentials = basicCredentials(header);
        int colon = credentials.indexOf(':');
        var user = colon < 0 ? null : keys.user(RawText.ofLatin1(credentials.substring(0, colon)));
        if (user == null) {
            return CompletableFuture.completedFuture(List.of());
        }
        var password = ByteString.copyFrom(credentials.substring(colon + 1), StandardCharsets.ISO_8859_1);
        return passwords
                .matches(user.password(), password)
                .thenApply(matches -> matches ? user.roleNames() : List.of());
    }

    /// Returns the user name of a call's basic credentials, unverified, or an empty string.
    static String claimedUser(V2Call call) {
        var credentials = basicCredentials(call.header("Authorization"));
        return RawText.ofLatin1(credentials.substring(0, Math.max(0, credentials.indexOf(':'))));
    }

    /// Returns `user:password` with one character per byte, or an empty string.
    private static String basicCredentials(String header) {
        try {
            return header.regionMatches(true, 0, BASIC, 0, BASIC.length())
                    ? new String(GoBase64.decode(header.substring(BASIC.length())), StandardCharsets.ISO_8859_1)
                    : "";
        } catch (IllegalArgumentException _) {
            return "";
        }
    }
}
