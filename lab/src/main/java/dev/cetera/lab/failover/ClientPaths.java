package dev.cetera.lab.failover;

import dev.cetera.lab.cluster.Processes;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.failover.Route.PathKind;
import dev.cetera.testkit.LoopbackPorts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// The addresses of each [PathKind], and the proxies behind them.
///
/// Until [#unpin], every path reaches only the first member. So all streams start there, whatever a client's
/// balancer would have chosen. Thread-safe.
final class ClientPaths {
    final Haproxy haproxy;

    private final Gates gates;
    private final Map<PathKind, List<String>> endpoints = new HashMap<>();

    ClientPaths(Deployment deployment, Program proxy, List<Route> routes, Path directory, Processes processes)
            throws IOException, InterruptedException {
        var members = deployment.clientMembers();
        var voters = members.stream().filter(deployment::isVoter).toList();
        haproxy = new Haproxy(voters, deployment.tls, directory, processes);
        haproxy.pin();
        gates = new Gates(members, directory, processes);
        var all = new ArrayList<>(List.of(members.getFirst().endpoint()));
        var host = URI.create(all.getFirst()).getScheme() + "://127.0.0.1:";
        gates.ports.stream().skip(1).forEach(port -> all.add(host + port));
        endpoints.put(PathKind.ONE_ENDPOINT, all.subList(0, 1));
        endpoints.put(PathKind.TWO_ENDPOINTS, all.subList(0, Math.min(2, voters.size())));
        endpoints.put(PathKind.ALL_ENDPOINTS, all);

        endpoints.put(PathKind.HAPROXY_TCP, List.of(host + haproxy.tcpPort));
        endpoints.put(PathKind.HAPROXY_H2, List.of(host + haproxy.h2Port));

        for (var path : routes.stream()
                .map(Route::path)
                .filter(PathKind::isGrpcProxy)
                .distinct()
                .toList()) {
            int port = LoopbackPorts.freePort();
            var program = path == PathKind.CETERA_PROXY ? proxy : Deployment.etcd();
            processes.start(
                    path.toString(),
                    program.withFlags(
                            "grpc-proxy",
                            "start",
                            "--listen-addr=127.0.0.1:" + port,
                            "--advertise-client-url=127.0.0.1:" + port,
                            "--endpoints=" + String.join(",", all.subList(0, voters.size()))));
            Processes.awaitListening(path.toString(), port);
            endpoints.put(path, List.of(host + port));
        }
    }

    void unpin() throws IOException, InterruptedException {
        gates.open();
        haproxy.unpin();
    }

    List<String> endpoints(PathKind path) {
        return Objects.requireNonNull(endpoints.get(path));
    }
}
