package dev.cetera.console.service;

import dev.cetera.client.Client;
import dev.cetera.client.ConnectionException;
import dev.cetera.client.EtcdException;
import dev.cetera.console.service.ConsoleException.Problem;
import dev.cetera.console.service.ConsoleException.Reason;
import java.time.Duration;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.Supplier;

/// Adds the endpoints and their causes to the failure of a request that the cluster did not serve. Thread-safe.
public final class Outages {
    private static final Duration CACHE_TTL = Duration.ofSeconds(2);

    private final Client client;
    private final Cached<List<String>> diagnosis;

    /// Creates the service.
    ///
    /// @param diagnosis returns a line `ENDPOINT: CAUSE` for each endpoint that it cannot reach
    public Outages(Client client, Supplier<List<String>> diagnosis) {
        this.client = client;
        this.diagnosis = new Cached<>(CACHE_TTL, diagnosis);
    }

    /// Classifies a failure. If the cluster is unavailable, the message has a line for each endpoint.
    public Problem explain(RuntimeException failure) {
        var problem = ConsoleException.problem(failure);
        if (problem.reason() != Reason.UNAVAILABLE || !(failure instanceof EtcdException etcdException)) {
            return problem;
        }
        var unreachable = diagnosis.get();
        if (unreachable.isEmpty() && failure.getCause() instanceof ConnectionException) {
            return problem;
        }
        var connected = client.connectedEndpoints();
        var lines = new StringJoiner("\n");
        for (var endpoint : client.endpoints()) {
            var state = connected.contains(endpoint)
                    ? ": connected, but the request failed (" + etcdException.text()
                            + "); the cluster may have no quorum"
                    : ": not connected (" + etcdException.text() + ")";
            lines.add(unreachable.stream()
                    .filter(line -> line.startsWith(endpoint + ": "))
                    .findFirst()
                    .orElse(endpoint + state));
        }
        return new Problem(Reason.UNAVAILABLE, lines.toString());
    }
}
