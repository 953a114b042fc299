package dev.cetera.rpc.call;

import dev.cetera.v2.V2Event;
import dev.cetera.v2.V2Node;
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

    /// Returns whether the applier itself must call [#completed] for a write, and so in the order of the log.
    default boolean needsApplyOrder() {
        return false;
    }

    /// Called for each watch response that has events.
    default void eventsSent(Client client, Events events) {}

    /// As [#admit], for a v2 key.
    default @Nullable Status admitV2(V2KeyRequest request) {
        return null;
    }

    /// As [#completed], for a v2 key.
    ///
    /// @param change what a successful write has done; otherwise null
    default void v2KeyCompleted(V2KeyRequest request, long elapsedNanos, @Nullable V2Event change) {}

    /// Called for each key or directory in the response to a v2 read, while it is sent.
    default void v2NodeSent(Client client, V2Node node) {}

    /// Called for each event of a v2 watch.
    default void v2EventSent(Client client, V2Event event) {}

    /// Called when any request to the v2 API has been served. The client's user is the one that it claims to be.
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
