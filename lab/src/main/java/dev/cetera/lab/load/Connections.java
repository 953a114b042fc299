package dev.cetera.lab.load;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A set of gRPC connections, distributed round-robin over the endpoints. Callbacks run on the transport's threads.
///
/// Immutable.
final class Connections implements AutoCloseable {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(15);

    /// Large, because a range of many keys arrives as one message.
    private static final int MAX_RESPONSE_BYTES = 512 << 20;

    private final List<ManagedChannel> channels = new ArrayList<>();
    private final @Nullable EventLoopGroup eventLoops;

    /// Connects in plaintext, on the process's shared event loops.
    Connections(List<String> endpoints, int count) {
        this(endpoints, count, null);
    }

    /// Connects on a dedicated event loop, so that responses do not queue behind other connections' traffic.
    static Connections withOwnEventLoop(List<String> endpoints, int count) {
        var threadFactory = new DefaultThreadFactory("apart", true);
        return new Connections(
                endpoints, count, new MultiThreadIoEventLoopGroup(1, threadFactory, NioIoHandler.newFactory()));
    }

    private Connections(List<String> endpoints, int count, @Nullable EventLoopGroup eventLoops) {
        this.eventLoops = eventLoops;
        for (int i = 0; i < count; i++) {
            String url = endpoints.get(i % endpoints.size());
            URI endpoint = parse(url);
            var builder = NettyChannelBuilder.forAddress(endpoint.getHost(), endpoint.getPort());
            if (eventLoops != null) {
                builder.eventLoopGroup(eventLoops).channelType(NioSocketChannel.class);
            }
            channels.add(builder.usePlaintext()
                    .directExecutor()
                    .disableRetry()
                    .maxInboundMessageSize(MAX_RESPONSE_BYTES)
                    .build());
        }
        try {
            awaitReady();
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /// Parses `host:port` or `http://host:port`.
    static URI parse(String endpoint) {
        URI uri = URI.create(endpoint.contains("://") ? endpoint : "http://" + endpoint);
        if (!"http".equals(uri.getScheme()) || uri.getHost() == null || uri.getPort() < 0) {
            throw new IllegalArgumentException("endpoint " + endpoint + ": expected host:port or http://host:port");
        }
        return uri;
    }

    /// Returns the connection for the given client index.
    ManagedChannel channel(int client) {
        return channels.get(client % channels.size());
    }

    int count() {
        return channels.size();
    }

    /// Waits until all channels are connected, so that connection setup is not measured.
    private void awaitReady() {
        long deadlineNanos = System.nanoTime() + CONNECT_TIMEOUT.toNanos();
        for (ManagedChannel channel : channels) {
            channel.getState(true);
        }
        for (ManagedChannel channel : channels) {
            while (channel.getState(true) != ConnectivityState.READY) {
                if (System.nanoTime() - deadlineNanos > 0) {
                    throw new IllegalStateException(
                            "no connection to " + channel.authority() + " within " + CONNECT_TIMEOUT);
                }
                java.util.concurrent.locks.LockSupport.parkNanos(1_000_000);
            }
        }
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
        if (eventLoops != null) {
            var _ = eventLoops.shutdownGracefully();
        }
    }
}
