package dev.cetera.http2;

import dev.cetera.http.HttpRouter;
import dev.cetera.memory.ClientMemory;
import dev.cetera.net.ConnectionGate;
import dev.cetera.net.ConnectionLimit;
import dev.cetera.net.ConnectionTimeouts;
import io.netty.channel.ChannelHandler;
import io.netty.channel.group.ChannelGroup;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The state that all connections of one listener share. Thread-safe.
///
/// @param endpoint   `client` or `peer`, for the log
/// @param heard      opens when connections may be read
/// @param pages      the router for plain HTTP; null until `heard` opens
/// @param calls      opens when gRPC is served
/// @param front      creates the handlers in front of the router
/// @param times      the timeouts of a connection
/// @param plain      the connections that speak plain HTTP
/// @param grpc       the connections that speak gRPC
/// @param limit      bounds the number of connections
/// @param handshakes runs the computations of TLS handshakes
/// @param served     the services for calls that bypass grpc-java
/// @param unsent     response bytes that grpc-java buffers for its clients
/// @param memory     the budgets for requests and open streams
public record ListenerContext(
        String endpoint,
        ConnectionGate heard,
        Supplier<@Nullable HttpRouter> pages,
        ConnectionGate calls,
        Supplier<List<ChannelHandler>> front,
        ConnectionTimeouts times,
        ChannelGroup plain,
        ChannelGroup grpc,
        ConnectionLimit limit,
        Executor handshakes,
        DirectServices served,
        AtomicLong unsent,
        ClientMemory memory) {}
