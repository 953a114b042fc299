package dev.cetera.lab.failover;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// A client, and the path by which it reaches the cluster. Immutable.
record Route(ClientKind client, PathKind path) {
    /// All combinations but the gateway with a gRPC proxy, which serves no JSON.
    static final List<Route> ALL = Stream.of(ClientKind.values())
            .flatMap(client -> Stream.of(PathKind.values()).map(path -> new Route(client, path)))
            .filter(route -> route.client != ClientKind.GATEWAY || !route.path.isGrpcProxy())
            .toList();

    /// The most routes of one run: about as many as [Scenario#coveringRoutes], which fit two cores.
    static final int MAX_BATCH = 8;

    enum ClientKind {
        GO_3_4,
        GO_3_5,
        GO_3_7,
        JETCD,
        CETERA,
        GATEWAY;

        @Override
        public String toString() {
            return Labels.of(this);
        }
    }

    enum PathKind {
        ONE_ENDPOINT,
        TWO_ENDPOINTS,
        /// Includes a learner.
        ALL_ENDPOINTS,
        HAPROXY_TCP,
        HAPROXY_H2,
        ETCD_PROXY,
        /// Cetera's gRPC proxy. On etcd's side, etcd's takes its place unless tokens expire.
        CETERA_PROXY;

        boolean isGrpcProxy() {
            return this == ETCD_PROXY || this == CETERA_PROXY;
        }

        boolean isHaproxy() {
            return this == HAPROXY_TCP || this == HAPROXY_H2;
        }

        @Override
        public String toString() {
            return Labels.of(this);
        }
    }

    /// Splits routes into batches of at most [#MAX_BATCH]. Those of one path stay together, because they share its
    /// proxy and their [#callSubject].
    static List<List<Route>> batches(List<Route> routes) {
        var batches = new ArrayList<List<Route>>();
        for (var path : routes.stream().map(Route::path).distinct().toList()) {
            var ofPath = routes.stream().filter(route -> route.path == path).toList();
            if (batches.isEmpty() || batches.getLast().size() + ofPath.size() > MAX_BATCH) {
                batches.add(new ArrayList<>());
            }
            batches.getLast().addAll(ofPath);
        }
        return List.copyOf(batches);
    }

    /// Returns the subjects of this route's outcomes: its applications, its calls and its processes.
    List<String> subjects() {
        return List.of(
                toString(),
                Application.name(this, true),
                callSubject(),
                Application.name(callSubject(), true),
                client.toString(),
                path.toString());
    }

    /// Returns the name under which calls count. A gRPC proxy balances those of all its clients, so they share one.
    String callSubject() {
        return path.isGrpcProxy() ? "any/" + path : toString();
    }

    @Override
    public String toString() {
        return client + "/" + path;
    }
}
