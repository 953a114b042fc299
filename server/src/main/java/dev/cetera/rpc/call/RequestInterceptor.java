package dev.cetera.rpc.call;

import dev.cetera.watch.Events;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Observes or refuses requests once they are parsed and authenticated. A gRPC interceptor cannot do that: it sees
/// unparsed bytes, and large responses bypass it. Implementations must be thread-safe, and must never block.
public interface RequestInterceptor {
    RequestInterceptor NONE = new RequestInterceptor() {};

    /// Called before a request is validated and executed, except for one on a bidirectional stream.
    ///
    /// @return the error with which the request is refused, or null
    default @Nullable Status admit(ClientRequest request) {
        return null;
    }

    /// Called once when the result of a request is known, before it is sent.
    default void completed(ClientRequest request) {}

    /// Called for each watch response that has events.
    default void eventsSent(Client client, Events events) {}

    /// Called when a request to the v2 API has been served. The client's user is the one that it claims to be.
    ///
    /// @param path the decoded path, as [dev.cetera.golang.RawText]
    default void v2Completed(Client client, String method, String path, int status) {}

    /// Wraps a service, in order to see the calls that are rejected before their request is parsed.
    default ServerServiceDefinition wrap(ServerServiceDefinition service) {
        return service;
    }

    /// Returns an interceptor that calls these in order. The first refusal ends the admission.
    static RequestInterceptor chain(List<RequestInterceptor> interceptors) {
        return interceptors.size() == 1 ? interceptors.getFirst() : new InterceptorChain(List.copyOf(interceptors));
    }
}
