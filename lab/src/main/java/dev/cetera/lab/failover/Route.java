package dev.cetera.lab.failover;

import java.util.List;
import java.util.stream.Stream;

/// A client, and the path by which it reaches the cluster. Immutable.
record Route(ClientKind client, PathKind path) {
    /// All combinations but the gateway with a gRPC proxy, which serves no JSON.
    static final List<Route> ALL = Stream.of(ClientKind.values())
            .flatMap(client -> Stream.of(PathKind.values()).map(path -> new Route(client, path)))
            .filter(route -> route.client != ClientKind.GATEWAY || !route.path.isGrpcProxy())
            .toList();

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
