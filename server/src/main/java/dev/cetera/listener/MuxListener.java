package dev.cetera.listener;

import dev.cetera.config.Config.KeepAlive;
import dev.cetera.http.GracefulCloseHandler;
import dev.cetera.http.HttpRouter;
import dev.cetera.http.Response;
import dev.cetera.http.ops.VersionEndpoint;
import dev.cetera.http2.DirectServices;
import dev.cetera.http2.ListenerContext;
import dev.cetera.memory.ClientMemory;
import dev.cetera.metrics.Counter;
import dev.cetera.metrics.Metrics;
import dev.cetera.net.AcceptPacer;
import dev.cetera.net.BindFailure;
import dev.cetera.net.ConnectionGate;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.Connections;
import dev.cetera.net.EventLoops;
import dev.cetera.net.ListenOptions;
import dev.cetera.net.ListenerSecurity;
import dev.cetera.net.SocketFiles;
import dev.cetera.version.Version;
import io.grpc.Codec;
import io.grpc.DecompressorRegistry;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.group.ChannelGroup;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The client or peer listener, which multiplexes gRPC and HTTP/1.1 on each of its sockets. Calls run on the event
/// loops. Thread-safe.
public final class MuxListener implements AutoCloseable {
    /// Messages up to this multiple of etcd's size limit are still read, so that they can be rejected with etcd's
    /// error message.
    private static final int OVERSIZE_FACTOR = 4;

    /// The time in which calls can still arrive from a client that has not read the GOAWAY frame.
    private static final long GOAWAY_MILLIS = 250;

    /// The metadata limit per call. Netty fails a call that exceeds it, and closes the connection, with all calls
    /// that share it, at 25% more. The limit is therefore higher than what proxies forward by default.
    private static final int MAX_METADATA_BYTES = 64 * 1024;

    /// Requests may be compressed with gzip. Responses never are.
    private static final DecompressorRegistry DECOMPRESSORS = DecompressorRegistry.emptyInstance()
            .with(Codec.Identity.NONE, false)
            .with(new LazyGzip(), false);

    private static final int BACKLOG = 1024;

    /// The TCP keepalive idle time and probe interval, as in etcd. Middleboxes drop connections that stay idle
    /// longer, and a client that loses power never closes its connection.
    private static final int TCP_KEEPALIVE_SECONDS = 30;

    private static final long POLL_MILLIS = 10;

    /// The time allowed at shutdown for flushing completed HTTP/1.1 responses. Streaming responses cannot be
    /// distinguished from them and get the same time.
    private static final long RESPONSE_FLUSH_MILLIS = 1000;

    /// The default minimum ping interval of etcd's gRPC library.
    private static final long DEFAULT_MIN_PING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(5);

    private static final KeepAlive NO_PINGS = new KeepAlive(0, 0, 0);

    private final List<Server> servers;
    private final List<SocketAddress> socketFiles;
    private final CompletableFuture<HttpRouter> routerFuture;

    /// Completes when connections may be read, with the router that serves them until [#serve].
    private final CompletableFuture<HttpRouter> firstRouter;

    private final DeferredRegistry services;
    /// The HTTP/1.1 connections, which gRPC does not track or close.
    private final ChannelGroup httpConnections;
    private final ChannelGroup grpcConnections;
    private final ReconnectRequests reconnectRequests;

    /// An address to bind, together with its configured text.
    ///
    /// @param channel already [listens][dev.cetera.net.ListeningChannels] on the address, unless it is null
    public record Address(
            SocketAddress socket,
            String displayAddress,
            ListenerSecurity security,
            ListenOptions options,
            @Nullable ServerChannel channel) {
        /// Creates an address on which nothing listens yet.
        public Address(SocketAddress socket, String displayAddress, ListenerSecurity security, ListenOptions options) {
            this(socket, displayAddress, security, options, null);
        }

        /// Creates an address with the default options.
        public Address(SocketAddress socket, String displayAddress, ListenerSecurity security) {
            this(socket, displayAddress, security, ListenOptions.DEFAULT);
        }

        /// Creates an address without TLS.
        public Address(SocketAddress socket, String displayAddress) {
            this(socket, displayAddress, ListenerSecurity.NONE);
        }
    }

    /// How plain HTTP requests are handled while the member is starting. Version requests are always served
    /// immediately.
    public enum StartupPolicy {
        /// Responds with 503. Used by a member without data, because two members that bootstrap at the same
        /// time would otherwise wait for each other.
        REFUSE,

        /// Holds requests until the member has started. Used by a member with data, which will be ready soon.
        WAIT;

        private static final Response NOT_JOINED = Response.error(503, "the member has not joined its cluster yet");

        /// Returns the router that serves the peer port until `routerFuture` completes.
        public HttpRouter router(CompletableFuture<HttpRouter> routerFuture, Supplier<Version> release) {
            HttpRouter.Handler defaultHandler = switch (this) {
                case REFUSE -> (_, reply) -> reply.accept(NOT_JOINED);
                case WAIT ->
                    (request, reply) -> {
                        var _ = routerFuture.thenAccept(router -> router.serve(request, reply));
                    };
            };
            return new HttpRouter(Map.of("/version", VersionEndpoint.undecided(release), "/", defaultHandler));
        }
    }

    private MuxListener(
            List<Address> addresses,
            List<Server> servers,
            ListenerContext context,
            CompletableFuture<HttpRouter> routerFuture,
            CompletableFuture<HttpRouter> firstRouter,
            DeferredRegistry services) {
        this.firstRouter = firstRouter;
        this.servers = servers;
        this.socketFiles = addresses.stream()
                .map(Address::socket)
                .filter(address -> !(address instanceof InetSocketAddress))
                .toList();
        this.httpConnections = context.httpConnections();
        this.grpcConnections = context.grpcConnections();
        this.reconnectRequests = new ReconnectRequests(grpcConnections, httpConnections);
        this.routerFuture = routerFuture;
        this.services = services;
    }

    /// Binds all client addresses. Connections wait until [#serve].
    ///
    /// @param maxMessageBytes the maximum request size; the services reject larger requests
    /// @param frontHandlers see [#forPeers]
    public static MuxListener forClients(
            EventLoops eventLoops,
            List<Address> addresses,
            int maxMessageBytes,
            KeepAlive keepAlive,
            Metrics metrics,
            Supplier<List<ChannelHandler>> frontHandlers,
            ConnectionTimeouts timeouts)
            throws BindFailure {
        var traffic = new Traffic(metrics.server.clientReceivedBytes, metrics.server.clientSentBytes);
        return forClients(eventLoops, addresses, maxMessageBytes, keepAlive, traffic, frontHandlers, timeouts);
    }

    /// Byte counters for gRPC messages.
    public record Traffic(Counter received, Counter sent) {}

    /// Binds all client addresses for a program without member metrics, such as a proxy.
    public static MuxListener forClients(
            EventLoops eventLoops,
            List<Address> addresses,
            int maxMessageBytes,
            KeepAlive keepAlive,
            Traffic traffic,
            Supplier<List<ChannelHandler>> frontHandlers,
            ConnectionTimeouts timeouts)
            throws BindFailure {
        var routerFuture = new CompletableFuture<HttpRouter>();
        var services = new DeferredRegistry();
        var firstRouter = new CompletableFuture<HttpRouter>();
        var context = new ListenerContext(
                "client",
                new ConnectionGate(firstRouter),
                () -> routerFuture.getNow(firstRouter.getNow(null)),
                new ConnectionGate(routerFuture),
                frontHandlers,
                timeouts,
                Connections.newGroup(),
                Connections.newGroup(),
                eventLoops.limit(),
                eventLoops.handshakeExecutor(),
                new DirectServices(services, traffic.received()::add, traffic.sent()::add),
                eventLoops.unsentBudget(),
                eventLoops.clientMemory());
        var tracerFactory = new ByteCountingTracerFactory(traffic);
        var servers = bind(
                addresses,
                address -> builder(eventLoops, address, maxMessageBytes, keepAlive, context, services)
                        .workerEventLoopGroup(eventLoops.clientLoops())
                        .addStreamTracerFactory(tracerFactory));
        return new MuxListener(addresses, servers, context, routerFuture, firstRouter, services);
    }

    /// Binds all peer addresses. Until [#serve], gRPC connections wait and HTTP/1.1 requests follow
    /// `startupPolicy`.
    ///
    /// @param maxMessageBytes the maximum gRPC request size; the services reject larger requests
    /// @param startupPolicy how HTTP/1.1 requests are handled before the member has started
    /// @param frontHandlers creates each connection's handlers between the HTTP codec and the router; they see
    ///     every request as it arrives, and either handle it, without a time limit, or pass it on
    public static MuxListener forPeers(
            EventLoops eventLoops,
            List<Address> addresses,
            int maxMessageBytes,
            StartupPolicy startupPolicy,
            Supplier<Version> release,
            Supplier<List<ChannelHandler>> frontHandlers,
            ConnectionTimeouts timeouts)
            throws BindFailure {
        return forPeers(
                eventLoops, addresses, maxMessageBytes, startupPolicy, Map.of(), release, frontHandlers, timeouts);
    }

    /// Like the other `forPeers`, with routes that are served during the start whatever the policy.
    public static MuxListener forPeers(
            EventLoops eventLoops,
            List<Address> addresses,
            int maxMessageBytes,
            StartupPolicy startupPolicy,
            Map<String, HttpRouter.Handler> startupRoutes,
            Supplier<Version> release,
            Supplier<List<ChannelHandler>> frontHandlers,
            ConnectionTimeouts timeouts)
            throws BindFailure {
        var routerFuture = new CompletableFuture<HttpRouter>();
        var services = new DeferredRegistry();
        var startupRouter = startupPolicy.router(routerFuture, release).with(startupRoutes);
        var firstRouter = CompletableFuture.completedFuture(startupRouter);
        var context = new ListenerContext(
                "peer",
                new ConnectionGate(firstRouter),
                () -> routerFuture.getNow(startupRouter),
                new ConnectionGate(routerFuture),
                frontHandlers,
                timeouts,
                Connections.newGroup(),
                Connections.newGroup(),
                eventLoops.peerLimit(),
                eventLoops.peerHandshakeExecutor(),
                DirectServices.uncounted(services),
                eventLoops.unsentBudget(),
                eventLoops.peerMemory());
        var servers = bind(
                addresses,
                address -> builder(eventLoops, address, maxMessageBytes, NO_PINGS, context, services)
                        .workerEventLoopGroup(eventLoops.peerLoops()));
        return new MuxListener(addresses, servers, context, routerFuture, firstRouter, services);
    }

    /// Returns a server builder with everything configured except the worker event loops.
    private static NettyServerBuilder builder(
            EventLoops eventLoops,
            Address address,
            int maxMessageBytes,
            KeepAlive keepAlive,
            ListenerContext context,
            DeferredRegistry services) {
        long minPingNanos = keepAlive.minTimeNanos() > 0 ? keepAlive.minTimeNanos() : DEFAULT_MIN_PING_INTERVAL_NANOS;
        var credentials =
                InternalNettyServerCredentials.create(ProtocolDetector.negotiator(context, address, minPingNanos));
        var channelFactory = new ReflectiveChannelFactory<ServerChannel>(eventLoops.channelType(address.socket()));
        var builder = NettyServerBuilder.forAddress(address.socket(), credentials)
                .bossEventLoopGroup(eventLoops.acceptors())
                .channelFactory(() -> {
                    var serverChannel = Objects.requireNonNullElseGet(address.channel(), channelFactory::newChannel);
                    serverChannel
                            .pipeline()
                            .addLast(context.connectionLimit(), new AcceptPacer(context.connectionLimit()));
                    return serverChannel;
                })
                .withOption(ChannelOption.SO_BACKLOG, BACKLOG)
                .directExecutor()
                .flowControlWindow(ClientMemory.WINDOW_BYTES) // RequestAdmission widens it for each large request
                .maxConcurrentCallsPerConnection(address.options().maxStreams())
                .maxInboundMessageSize((int) Math.min(Integer.MAX_VALUE, (long) OVERSIZE_FACTOR * maxMessageBytes))
                .maxInboundMetadataSize(MAX_METADATA_BYTES)
                .decompressorRegistry(DECOMPRESSORS)
                .handshakeTimeout(1, TimeUnit.DAYS) // ProtocolDetector has its own, started when the gate opens
                .fallbackHandlerRegistry(services);
        if (address.socket() instanceof InetSocketAddress) {
            builder.withOption(ChannelOption.SO_REUSEADDR, true);
            if (address.options().reusePort()) {
                builder.withOption(EventLoops.reusePortOption(), true);
            }
            EventLoops.keepAliveOptions().forEach(option -> builder.withChildOption(option, TCP_KEEPALIVE_SECONDS));
        } else {
            builder.withChildOption(ChannelOption.SO_KEEPALIVE, null); // Netty would warn of it for each connection
        }
        configureKeepAlive(builder, keepAlive);
        return builder;
    }

    /// Creates one server per address. If an address cannot be bound, all are released.
    private static List<Server> bind(List<Address> addresses, Function<Address, NettyServerBuilder> builder)
            throws BindFailure {
        var servers = new ArrayList<Server>();
        for (var address : addresses) {
            var server = builder.apply(address).build();
            servers.add(server); // before binding, because gRPC retains every built server until it is shut down
            try {
                SocketFiles.prepare(address.socket());
                var _ = server.start();
            } catch (IOException e) {
                servers.forEach(Server::shutdownNow);
                throw new BindFailure(SocketFiles.network(address.socket()), address.displayAddress(), e);
            }
        }
        return List.copyOf(servers);
    }

    private static void configureKeepAlive(NettyServerBuilder builder, KeepAlive keepAlive) {
        // The clients' pings are limited by PingPolicy, not by grpc-java.
        builder.permitKeepAliveTime(0, TimeUnit.NANOSECONDS).permitKeepAliveWithoutCalls(true);
        if (keepAlive.intervalNanos() > 0 && keepAlive.timeoutNanos() > 0) {
            builder.keepAliveTime(keepAlive.intervalNanos(), TimeUnit.NANOSECONDS)
                    .keepAliveTimeout(keepAlive.timeoutNanos(), TimeUnit.NANOSECONDS);
        } else {
            builder.keepAliveTime(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
        }
    }

    /// Serves the waiting connections and all later ones.
    public void serve(HandlerRegistry registry, HttpRouter router) {
        services.registry = registry;
        routerFuture.complete(router);
        firstRouter.complete(router);
    }

    /// Ends the wait of a client port's connections until [#serve]: `refusal` responds to every HTTP/1.1 request, and
    /// HTTP/2 connections are closed. Only the first call has an effect.
    public void refuse(HttpRouter.Handler refusal) {
        firstRouter.complete(new HttpRouter(Map.of("/", refusal)));
    }

    /// Returns the TCP addresses in the configured order.
    public List<InetSocketAddress> addresses() {
        return servers.stream()
                .flatMap(server -> server.getListenSockets().stream())
                .filter(InetSocketAddress.class::isInstance)
                .map(InetSocketAddress.class::cast)
                .toList();
    }

    /// Asks some more clients to connect again, if they should move. Call it at each tick.
    public void requestReconnects(boolean shouldMove) {
        reconnectRequests.tick(shouldMove);
    }

    /// Aborts the current connections, and with them their streams, without waiting. Clients may connect again.
    public void disconnect() {
        for (var connections : List.of(grpcConnections, httpConnections)) {
            connections.forEach(connection -> connection.eventLoop().execute(() -> Connections.abort(connection)));
        }
    }

    /// Stops accepting connections and calls, waits for in-flight unary calls, and then aborts the rest. Streams
    /// are not awaited because they may never end.
    ///
    /// @param callsInFlight supplies the number of in-flight unary calls
    public void drain(long graceMillis, LongSupplier callsInFlight) throws InterruptedException {
        servers.forEach(Server::shutdown);
        httpConnections.forEach(GracefulCloseHandler::closeWhenIdle);
        var httpClosed = httpConnections.newCloseFuture();
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(graceMillis);
        var grpcClosed = grpcConnections.newCloseFuture();
        var _ = grpcClosed.await(Math.min(GOAWAY_MILLIS, graceMillis));
        boolean hadCalls = callsInFlight.getAsLong() > 0;
        for (var server : servers) {
            while (callsInFlight.getAsLong() > 0
                    && System.nanoTime() < deadline
                    && !server.awaitTermination(POLL_MILLIS, TimeUnit.MILLISECONDS)) {}
        }
        while (callsInFlight.getAsLong() > 0 && System.nanoTime() < deadline && !httpClosed.await(POLL_MILLIS)) {}
        var _ = httpClosed.await(RESPONSE_FLUSH_MILLIS);
        var _ = grpcClosed.await(hadCalls ? RESPONSE_FLUSH_MILLIS : 0);
        close();
    }

    @Override
    public void close() {
        servers.forEach(Server::shutdown); // first, so that aborted clients cannot reconnect
        // Abort the connections, because gRPC would end each stream with a code that clients take for their own
        // cancellation.
        Connections.abortAll(grpcConnections);
        servers.forEach(Server::shutdownNow);
        httpConnections.close().awaitUninterruptibly();
        socketFiles.forEach(SocketFiles::remove);
    }

    /// A registry for services that are created only after the port is bound. Thread-safe.
    private static final class DeferredRegistry extends HandlerRegistry {
        private volatile @Nullable HandlerRegistry registry;

        @Override
        public List<ServerServiceDefinition> getServices() {
            var delegate = registry;
            return delegate == null ? List.of() : delegate.getServices();
        }

        @Override
        public @Nullable ServerMethodDefinition<?, ?> lookupMethod(String methodName, @Nullable String authority) {
            var delegate = registry;
            return delegate == null ? null : delegate.lookupMethod(methodName, authority);
        }
    }

    /// Counts message bytes. The tracer is stateless, so one instance serves all calls.
    private static final class ByteCountingTracerFactory extends ServerStreamTracer.Factory {
        private final ServerStreamTracer tracer;

        ByteCountingTracerFactory(Traffic traffic) {
            tracer = new ServerStreamTracer() {
                @Override
                public void inboundUncompressedSize(long bytes) {
                    traffic.received().add(bytes);
                }

                @Override
                public void outboundUncompressedSize(long bytes) {
                    traffic.sent().add(bytes);
                }
            };
        }

        @Override
        public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
            return tracer;
        }
    }
}
