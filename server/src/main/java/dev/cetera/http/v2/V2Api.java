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
    private final boolean explicit;
    private final boolean certificatesNameUsers;
    private final AccessControl access;
    private final Map<String, Route> exact;
    private final Map<String, Route> subtrees;
    private final AtomicLong inFlight = new AtomicLong();

    /// Creates the API of a member.
    ///
    /// @param certificatesNameUsers whether `--client-cert-auth` is set
    public V2Api(
            Node node,
            Settings settings,
            boolean certificatesNameUsers,
            V2Metrics metrics,
            TimeSource time,
            RequestInterceptor interceptor) {
        this.interceptor = interceptor;
        this.node = node;
        this.enabled = settings.get(MemberSetting.ENABLE_V2)
                && settings.get(MemberSetting.V2_DEPRECATION).equals("not-yet");
        this.explicit = settings.isSet(MemberSetting.ENABLE_V2);
        this.certificatesNameUsers = certificatesNameUsers;
        var authKeys = new AuthKeys(node);
        var passwords = new Passwords(node);
        this.access = new AccessControl(node, authKeys, passwords, explicit);
        var keys = new KeysEndpoint(node, access, time, metrics, interceptor);
        var members = new MembersEndpoint(node);
        var stats = new StatsEndpoint(node, metrics.appends);
        var users = new UsersEndpoint(authKeys, passwords);
        var roles = new RolesEndpoint(authKeys);
        var auth = new AuthEndpoint(authKeys, roles);
        this.exact = Map.of(
                "/v2/machines", read(members::machines, "GET", "HEAD"),
                "/v2/stats/self", read(stats::self, "GET"),
                "/v2/stats/leader", read(stats::leader, "GET"),
                "/v2/stats/store", read(stats::store, "GET"),
                "/v2/auth/enable", new Route(false, call -> authSwitch(call, auth)));
        this.subtrees = Map.of(
                KeysRequest.PREFIX,
                new Route(true, call -> keys(call, keys)),
                MembersEndpoint.PREFIX,
                new Route(false, call -> members(call, members)),
                USERS,
                new Route(false, call -> collection(call, USERS, users)),
                ROLES,
                new Route(false, call -> collection(call, ROLES, roles)));
    }

    /// Returns the number of requests whose response has not started, for a graceful stop.
    public long inFlight() {
        return inFlight.get();
    }

    boolean certificatesNameUsers() {
        return certificatesNameUsers;
    }

    /// Returns null if the path is unknown or the API is not served.
    @Nullable
    Route route(String path) {
        if (!enabled || !(explicit ? Feature.V2_API : Feature.V2_API_BY_DEFAULT).in(node.release())) {
            return null;
        }
        for (var subtree : subtrees.entrySet()) {
            if (path.equals(subtree.getKey()) || path.startsWith(subtree.getKey() + "/")) {
                return subtree.getValue();
            }
        }
        return exact.get(path);
    }

    /// Serves a request. The returned future never fails.
    CompletableFuture<Reply> serve(Route route, V2Call call) {
        if (node.divergence() != null) {
            return CompletableFuture.completedFuture(Reply.message(503, Refusal.DIVERGED.text()));
        }
        inFlight.incrementAndGet();
        return attempt(() -> route.handler.apply(call)).whenComplete((_, _) -> inFlight.decrementAndGet());
    }

    /// Reports a served request to the interceptor.
    void completed(V2Call call, Reply reply) {
        var client = new Client(AccessControl.claimedUser(call), call.connection());
        interceptor.v2Completed(client, call.method(), call.path(), reply.status());
    }

    /// Returns the response to a request that is refused before its body has arrived.
    Reply refuse(Route route, Refusal why) {
        if (route.isKeys) {
            return withClusterId(KeysEndpoint.refused(why));
        }
        return Reply.message(why == Refusal.REQUEST_TOO_LARGE ? 413 : 429, why.text());
    }

    private static Route read(Supplier<Reply> reply, String... methods) {
        return new Route(false, call -> {
            call.requireMethod(methods);
            return CompletableFuture.completedFuture(reply.get());
        });
    }

    private CompletableFuture<Reply> keys(V2Call call, KeysEndpoint keys) {
        call.requireMethod("HEAD", "GET", "PUT", "POST", "DELETE");
        return serveWithClusterId(() -> keys.serve(call));
    }

    private CompletableFuture<Reply> members(V2Call call, MembersEndpoint members) {
        call.requireMethod("GET", "POST", "DELETE", "PUT");
        return call.isRead()
                ? serveWithClusterId(() -> members.serve(call))
                : access.requireRoot(call).thenCompose(_ -> serveWithClusterId(() -> members.serve(call)));
    }

    private CompletableFuture<Reply> authSwitch(V2Call call, AuthEndpoint auth) {
        call.requireMethod("GET", "PUT", "DELETE");
        return call.isRead()
                ? serveWithClusterId(() -> auth.serveSwitch(call))
                : access.requireAdministrator(call).thenCompose(_ -> serveWithClusterId(() -> auth.serveSwitch(call)));
    }

    /// Serves users or roles on a virtual thread, because listing them may parse every user and role.
    private CompletableFuture<Reply> collection(V2Call call, String prefix, AuthEndpoint.Collection collection) {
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
        return attempt(endpoint).thenApply(this::withClusterId);
    }

    private Reply withClusterId(Reply reply) {
        return reply.with("X-Etcd-Cluster-Id", MemberId.text(node.clusterId()));
    }

    private static CompletableFuture<Reply> attempt(Supplier<CompletableFuture<Reply>> endpoint) {
        try {
            return endpoint.get().exceptionally(V2Api::failure);
        } catch (RuntimeException failed) {
            return CompletableFuture.completedFuture(failure(failed));
        }
    }

    /// Converts a failure to a response. As in etcd, the cause of a 500 is only logged.
    static Reply failure(Throwable failure) {
        var cause = RefusedException.unwrap(failure);
        if (cause instanceof V2Exception expected) {
            return expected.reply();
        }
        LOG.warning("got unexpected response error (" + (cause instanceof RefusedException ? cause.getMessage() : cause)
                + ")");
        return Reply.message(500, INTERNAL_ERROR);
    }
}
