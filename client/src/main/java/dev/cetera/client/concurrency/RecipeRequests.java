package dev.cetera.client.concurrency;

import dev.cetera.client.transport.LeaderHint;
import io.grpc.Context;
import java.util.function.Supplier;

/// Sends the requests that recipes repeat by themselves.
final class RecipeRequests {
    private RecipeRequests() {}

    /// Runs a function that sends one request. A caller inside a gRPC handler does not pass on its deadline or
    /// cancellation: every attempt would fail, and its key or its turn would block the other waiters.
    static <T> T send(Supplier<T> request) {
        var detached = Context.current().fork();
        var previous = detached.attach();
        try {
            return LeaderHint.repeatable(request);
        } finally {
            detached.detach(previous);
        }
    }
}
