package dev.cetera.http.ops;

import dev.cetera.http.Pages;
import dev.cetera.http.Reply;
import dev.cetera.logs.LogLevel;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.Node;
import java.util.Map;
import java.util.function.Consumer;

/// The routing tables of the operational endpoints.
public final class OpsRoutes {
    private static final Reply V2_UNAVAILABLE =
            Reply.error(503, "this member does not serve the v2 API; use an etcd member of the cluster");

    private OpsRoutes() {}

    /// The routes of `--listen-metrics-urls`.
    public static Pages metrics(Node node, Metrics metrics) {
        return new Pages(Map.of(
                "/health", new Health(node, metrics),
                "/livez", Probe.alive(node),
                "/readyz", Probe.ready(node),
                "/metrics", prometheus(metrics)));
    }

    /// The routes of the client port, which include those of [#metrics].
    public static Pages client(Node node, Metrics metrics, Consumer<LogLevel> logLevel) {
        // A v2 client learns all members from any one. It fails over after a 5xx status, but not after a 404.
        Pages.Page v2 = (_, reply) -> reply.accept(node.members().size() > 1 ? V2_UNAVAILABLE : Pages.NOT_FOUND);
        return metrics(node, metrics)
                .with(Map.of(
                        "/version",
                        VersionEndpoint.forClients(node),
                        "/debug/vars",
                        new Vars(node),
                        "/config/local/log",
                        new LogLevelPage(logLevel),
                        "/v2/",
                        v2));
    }

    /// Adds the routes of `--enable-pprof`.
    public static Pages withPprof(Pages router) {
        return router.with(Map.of(Profiles.ROOT, new Profiles()));
    }

    private static Pages.Page prometheus(Metrics metrics) {
        return (_, reply) -> reply.accept(Reply.of(
                200,
                "text/plain; version=0.0.4; charset=utf-8",
                metrics.registry().text()));
    }
}
