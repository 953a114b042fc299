package dev.cetera.http.ops;

import dev.cetera.http.HttpRouter;
import dev.cetera.http.Response;
import dev.cetera.logs.LogLevel;
import dev.cetera.metrics.Metrics;
import dev.cetera.metrics.Registry;
import dev.cetera.node.Node;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The routing tables of the operational endpoints.
public final class OpsRoutes {
    private OpsRoutes() {}

    /// Returns the routes of `--listen-metrics-urls`.
    ///
    /// @param servesClients whether the client port serves
    public static HttpRouter forMetricsPort(Node node, Metrics metrics, BooleanSupplier servesClients) {
        return new HttpRouter(node::release, ProbeEndpoint.routes(node, metrics, servesClients))
                .with(Map.of(
                        "/health",
                        new HealthEndpoint(node, metrics, servesClients),
                        "/metrics",
                        prometheus(metrics.registry())));
    }

    /// Returns the routes of the client port, which include those of [#forMetricsPort].
    public static HttpRouter forClientPort(Node node, Metrics metrics, Consumer<LogLevel> onLogLevelChange) {
        return forClientPort(
                node,
                metrics,
                onLogLevelChange,
                () -> false,
                () -> CompletableFuture.completedFuture(!node.isAuthEnabled()));
    }

    /// As [#forClientPort(Node, Metrics, Consumer)], with readiness probes that fail while the member stops.
    ///
    /// @param isOpen see [DiagnosticsGuard]
    public static HttpRouter forClientPort(
            Node node,
            Metrics metrics,
            Consumer<LogLevel> onLogLevelChange,
            BooleanSupplier stopping,
            Supplier<CompletableFuture<Boolean>> isOpen) {
        return forMetricsPort(node, metrics, () -> !stopping.getAsBoolean())
                .with(Map.of(
                        "/version",
                        VersionEndpoint.forClients(node),
                        "/debug/vars",
                        new DebugVarsEndpoint(node),
                        "/config/local/log",
                        new DiagnosticsGuard(new LogLevelEndpoint(onLogLevelChange), isOpen)));
    }

    /// Returns the handler for all client requests to a member that abstains. It responds as its `/health` does,
    /// with 503. Such a member closes gRPC connections.
    public static HttpRouter.Handler notServing(Node node, Metrics metrics) {
        var health = new HealthEndpoint(node, metrics, () -> false);
        return (_, reply) -> reply.accept(health.notServing());
    }

    /// Adds the routes of `--enable-pprof`.
    ///
    /// @param isOpen see [DiagnosticsGuard]
    public static HttpRouter withPprof(HttpRouter router, Supplier<CompletableFuture<Boolean>> isOpen) {
        return router.with(Map.of(PprofEndpoint.ROOT, new DiagnosticsGuard(new PprofEndpoint(), isOpen)));
    }

    /// Serves metrics in the text format of Prometheus.
    public static HttpRouter.Handler prometheus(Registry registry) {
        return (request, reply) ->
                reply.accept(Response.of(200, "text/plain; version=0.0.4; charset=utf-8", registry.scrape())
                        .compressedFor(request));
    }
}
