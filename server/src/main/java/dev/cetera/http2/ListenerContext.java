package dev.cetera.http2;

import dev.cetera.http.HttpRouter;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.UnsentBudget;
import dev.cetera.net.ConnectionGate;
import dev.cetera.net.ConnectionLimit;
import dev.cetera.net.ConnectionTimeouts;
import io.netty.channel.ChannelHandler;
import io.netty.channel.group.ChannelGroup;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The state that all connections of one listener share. Thread-safe.
///
/// @param endpoint   `client` or `peer`, for the log
/// @param readGate      opens when connections may be read
/// @param router      the router for plain HTTP; null until `readGate` opens
/// @param grpcGate      opens when gRPC is served
/// @param handlers      creates the handlers in front of the router
/// @param timeouts      the timeouts of a connection
/// @param httpConnections      the connections that speak plain HTTP
/// @param grpcConnections       the connections that speak gRPC
/// @param connectionLimit      bounds the number of connections
/// @param handshakeExecutor runs the computations of TLS handshakes
/// @param directServices     the services for calls that bypass grpc-java
/// @param unsentBudget     bounds the responses that clients have not received
/// @param memory     the budgets for requests and open streams
public record ListenerContext(
        String endpoint,
        ConnectionGate readGate,
        Supplier<@Nullable HttpRouter> router,
        ConnectionGate grpcGate,
        Supplier<List<ChannelHandler>> handlers,
        ConnectionTimeouts timeouts,
        ChannelGroup httpConnections,
        ChannelGroup grpcConnections,
        ConnectionLimit connectionLimit,
        Executor handshakeExecutor,
        DirectServices directServices,
        UnsentBudget unsentBudget,
        ClientMemory memory) {
    public boolean isPeerPort() {
        return endpoint.equals("peer");
    }

    /// Returns whether a client port reads requests only to refuse them.
    public boolean isRefusing() {
        return !isPeerPort() && readGate.isOpen() && !grpcGate.isOpen();
    }
}
