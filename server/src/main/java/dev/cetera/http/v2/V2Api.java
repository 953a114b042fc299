package dev.cetera.http.v2;

import dev.cetera.api.Refusal;
import dev.cetera.cluster.MemberId;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.Settings;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.V2Metrics;
import dev.cetera.node.Node;
import dev.cetera.rpc.call.Client;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.version.Feature;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The routes of the v2 API. Each route checks the HTTP method and then the caller's permissions; only requests that
/// pass both get the cluster ID in their response. Availability depends on the presented release, so it is decided per
/// request. Thread-safe; no method blocks.
public final class V2Api {
    static final String INTERNAL_ERROR = "Internal Server Error";

    private static final Log LOG = Log.of("etcdserver/api/v2http");
    private static final String USERS = "/v2/auth/users";
    private static final String ROLES = "/v2/auth/roles";

    /// etcd's limit for a form.
    private static final int MAX_FORM_BYTES = 10 << 20;

    private static final int MAX_JSON_BYTES = 64 << 10;

    /// The handler of one path.
    record Route(boolean isKeys, Function<V2Call, CompletableFuture<Reply>> handler) {
        int maxBodyBytes() {
            return isKeys ? MAX_FORM_BYTES : MAX_JSON_BYTES;
        }
    }

    private final Node node;
    private final RequestInterceptor interceptor;
    private final boolean enabled;
    private final boolean explicitlyEnabled;
    private final boolean clientCertAuth;
    private final AuthKeys authKeys;
    private final AccessControl access;
    private final Map<String, Route> exactRoutes;
    private final Map<String, Route> prefixRoutes;
    private final AtomicLong inFlight = new AtomicLong();

    /// Creates the API of a member.
    ///
    /// @param clientCertAuth whether `--client-cert-auth` is set
    public V2Api(
            Node node,
            Settings settings,
            boolean clientCertAuth,
            V2Metrics metrics,
            TimeSource time,
            RequestInterceptor interceptor) {
        this.interceptor = interceptor;
        this.node = node;
        this.enabled = settings.get(MemberSetting.ENABLE_V2)
                && settings.get(MemberSetting.V2_DEPRECATION).equals("not-yet");
        this.explicitlyEnabled = settings.isSet(MemberSetting.ENABLE_V2);
        this.clientCertAuth = clientCertAuth;
        this.authKeys = new AuthKeys(node);
        var passwords = new Passwords(node);
        this.access = new AccessControl(node, authKeys, passwords, explicitlyEnabled);
        var keys = new KeysEndpoint(node, access, time, metrics, interceptor);
        var members = new MembersEndpoint(node);
        var stats = new StatsEndpoint(node, metrics.appends);
        var users = new UsersEndpoint(authKeys, passwords);
        var roles = new RolesEndpoint(authKeys);
        var auth = new AuthEndpoint(authKeys, roles);
        this.exactRoutes = Map.of(
                "/v2/machines", readRoute(members::machines, "GET", "HEAD"),
                "/v2/stats/self", readRoute(stats::selfStats, "GET"),
                "/v2/stats/leader", readRoute(stats::leaderStats, "GET"),
                "/v2/stats/store", readRoute(stats::storeStats, "GET"),
                "/v2/auth/enable", new Route(false, call -> serveAuthEnable(call, auth)));
        this.prefixRoutes = Map.of(
                KeysRequest.PREFIX,
                new Route(true, call -> serveKeys(call, keys)),
                MembersEndpoint.PREFIX,
                new Route(false, call -> serveMembers(call, members)),
                USERS,
                new Route(false, call -> serveCollection(call, USERS, users)),
                ROLES,
                new Route(false, call -> serveCollection(call, ROLES, roles)));
    }

    /// Returns the number of requests whose response has not started, for a graceful stop.
    public long inFlight() {
        return inFlight.get();
    }

    /// Returns whether the v2 store's own authentication is enabled.
    public boolean isAuthEnabled() {
        return authKeys.isEnabled();
    }

    boolean clientCertAuth() {
        return clientCertAuth;
    }

    /// Returns null if the path is unknown or the API is not served.
    @Nullable
    Route route(String path) {
        if (!enabled || !(explicitlyEnabled ? Feature.V2_API : Feature.V2_API_BY_DEFAULT).in(node.release())) {
            return null;
        }
        for (var subtree : prefixRoutes.entrySet()) {
            if (path.equals(subtree.getKey()) || path.startsWith(subtree.getKey() + "/")) {
                return subtree.getValue();
            }
        }
        return exactRoutes.get(path);
    }

    /// Serves a request. The returned future never fails.
    CompletableFuture<Reply> serve(Route route, V2Call call) {
        if (node.divergence() != null) {
            return CompletableFuture.completedFuture(Reply.message(503, Refusal.DIVERGED.text()));
        }
        inFlight.incrementAndGet();
        return withErrorReplies(() -> route.handler.apply(call)).whenComplete((_, _) -> inFlight.decrementAndGet());
    }

    /// Reports a served request to the interceptor.
    void completed(V2Call call, Reply reply) {
        var client = new Client(AccessControl.claimedUser(call), call.connection());
        interceptor.v2Completed(client, call.method(), call.path(), reply.status());
    }

    /// Returns the response to a request that is refused before its body has arrived.
    Reply rejectionReply(Route route, Refusal error) {
        if (route.isKeys) {
            return withClusterId(KeysEndpoint.refusalReply(error));
        }
        return Reply.message(error == Refusal.REQUEST_TOO_LARGE ? 413 : 429, error.text());
    }

    private static Route readRoute(Supplier<Reply> reply, String... methods) {
        return new Route(false, call -> {
            call.requireMethod(methods);
            return CompletableFuture.completedFuture(reply.get());
        });
    }

    private CompletableFuture<Reply> serveKeys(V2Call call, KeysEndpoint keys) {
        call.requireMethod("HEAD", "GET", "PUT", "POST", "DELETE");
        return serveWithClusterId(() -> keys.serve(call));
    }

    private CompletableFuture<Reply> serveMembers(V2Call call, MembersEndpoint members) {
        call.requireMethod("GET", "POST", "DELETE", "PUT");
        return call.isRead()
                ? serveWithClusterId(() -> members.serve(call))
                : access.requireRoot(call).thenCompose(_ -> serveWithClusterId(() -> members.serve(call)));
    }

    private CompletableFuture<Reply> serveAuthEnable(V2Call call, AuthEndpoint auth) {
        call.requireMethod("GET", "PUT", "DELETE");
        return call.isRead()
                ? serveWithClusterId(() -> auth.serveEnable(call))
                : access.requireAdministrator(call).thenCompose(_ -> serveWithClusterId(() -> auth.serveEnable(call)));
    }

    /// Serves users or roles on a virtual thread, because listing them may parse every user and role.
    private CompletableFuture<Reply> serveCollection(V2Call call, String prefix, AuthEndpoint.Collection collection) {
        var name = call.path().substring(prefix.length()).replaceAll("^/|/$", "");
        if (name.contains("/")) {
            throw new V2Exception(400, "Invalid path");
        }
        if (name.isEmpty()) {
            call.requireMethod("GET");
        } else {
            call.requireMethod("GET", "PUT", "DELETE");
        }
        return access.requireAdministrator(call)
                .thenComposeAsync(
                        _ -> serveWithClusterId(() -> AuthEndpoint.serve(call, collection, name)),
                        Thread::startVirtualThread);
    }

    private CompletableFuture<Reply> serveWithClusterId(Supplier<CompletableFuture<Reply>> endpoint) {
        return withErrorReplies(endpoint).thenApply(this::withClusterId);
    }

    private Reply withClusterId(Reply reply) {
        return reply.withHeader("X-Etcd-Cluster-Id", MemberId.text(node.clusterId()));
    }

    private static CompletableFuture<Reply> withErrorReplies(Supplier<CompletableFuture<Reply>> endpoint) {
        try {
            return endpoint.get().exceptionally(V2Api::errorReply);
        } catch (RuntimeException e) {
            return CompletableFuture.completedFuture(errorReply(e));
        }
    }

    /// Converts a failure to a response. As in etcd, the cause of a 500 is only logged.
    static Reply errorReply(Throwable failure) {
        var cause = RefusedException.unwrap(failure);
        if (cause instanceof V2Exception v2Exception) {
            return v2Exception.reply();
        }
        LOG.warning("got unexpected response error (" + (cause instanceof RefusedException ? cause.getMessage() : cause)
                + ")");
        return Reply.message(500, INTERNAL_ERROR);
    }
}
