package dev.cetera.client.transport;

import dev.cetera.client.call.ConnectFailures;
import dev.cetera.client.call.MessageSpool;
import dev.cetera.client.call.TransportConfig;
import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.endpoint.TlsContexts;
import io.grpc.ManagedChannel;
import io.grpc.NameResolver;
import io.grpc.netty.shaded.io.grpc.netty.NegotiationType;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollChannelOption;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollDomainSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.unix.DomainSocketAddress;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.grpc.netty.shaded.io.netty.handler.ssl.JdkSslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.ServiceConfigurationError;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// Creates gRPC channels: plaintext or JDK TLS, over TCP or a Unix domain socket. Each channel uses its endpoint's own
/// name as the authority, so the member's certificate is verified against that name. The factory owns the event loop
/// threads and stops them when it closes; they do not delay JVM exit.
///
/// The transport is grpc-netty-shaded, one jar that conflicts with no other Netty. gRPC's OkHttp transport would bring
/// in the Kotlin library. The JDK's HTTP client has neither cleartext HTTP/2 with prior knowledge nor trailers.
final class ChannelFactory {
    private static final int WINDOW_BYTES = 4 << 20;
    /// The maximum number of event loops. Each starts its thread with its first connection.
    private static final int MAX_EVENT_LOOPS = 4;

    private static final long SHUTDOWN_TIMEOUT_SECONDS = 1;

    /// How long the event loops outlive a closed client whose calls do not end.
    private static final long DRAIN_TIMEOUT_SECONDS = 10;

    private static final int MAX_HEADER_BYTES = 64 << 10;

    /// The idle time before TCP keepalive probes start; the system default is two hours. gRPC waits indefinitely
    /// for the first bytes of a connection, even if the peer lost power after accepting it.
    private static final int KEEPALIVE_IDLE_SECONDS = 20;

    private static final int KEEPALIVE_INTERVAL_SECONDS = 5;
    private static final int KEEPALIVE_PROBES = 3;

    private final TransportConfig transportConfig;
    private final @Nullable SslContext ssl;
    private final @Nullable MessageSpool spool;
    private final EventLoopGroup eventLoopGroup;
    private final AtomicBoolean closing = new AtomicBoolean();
    /// The channels that may still use the event loops.
    private final Set<ManagedChannel> channels = ConcurrentHashMap.newKeySet();

    ChannelFactory(TransportConfig transportConfig, @Nullable MessageSpool spool) {
        this.spool = spool;
        this.transportConfig = transportConfig;
        this.ssl = transportConfig.sslContext() == null ? null : sslContext(transportConfig.sslContext());
        // Last, because the event loops would leak if a later step failed.
        this.eventLoopGroup = newEventLoopGroup();
    }

    @SuppressWarnings("deprecation") // the replacements need Netty 4.2, and older grpc-java releases shade 4.1
    private static EventLoopGroup newEventLoopGroup() {
        int count = Math.min(MAX_EVENT_LOOPS, Runtime.getRuntime().availableProcessors());
        var threadFactory = new DefaultThreadFactory("cetera-client", true);
        // A conditional expression would put the common supertype, which Netty 4.1 lacks, into the class file.
        if (Epoll.isAvailable()) {
            return new EpollEventLoopGroup(count, threadFactory);
        }
        return new NioEventLoopGroup(count, threadFactory);
    }

    /// Returns a channel that has not started to connect.
    ///
    /// @throws IllegalStateException if gRPC's jars are incompatible with each other
    ManagedChannel connect(EndpointAddress endpointAddress) {
        try {
            GrpcLibraries.prepare(eventLoopGroup);
            return newChannel(endpointAddress);
        } catch (LinkageError | ServiceConfigurationError e) {
            throw new IllegalStateException(ConnectFailures.incompatibleLibraries(e), e);
        }
    }

    private ManagedChannel newChannel(EndpointAddress endpointAddress) {
        var builder = endpointAddress.isSocketFile()
                ? socketChannelBuilder(endpointAddress)
                : tcpChannelBuilder(endpointAddress);
        var tlsContext = sslContextFor(endpointAddress);
        if (tlsContext != null) {
            builder.sslContext(tlsContext).negotiationType(NegotiationType.TLS);
        } else {
            builder.usePlaintext();
        }
        if (transportConfig.serverName() != null) {
            builder.overrideAuthority(transportConfig.serverName());
        }
        var channel = builder.eventLoopGroup(eventLoopGroup)
                .executor(transportConfig.executor())
                .maxInboundMessageSize(transportConfig.maxReceiveBytes())
                .maxInboundMetadataSize(MAX_HEADER_BYTES)
                .flowControlWindow(WINDOW_BYTES)
                .idleTimeout(365, TimeUnit.DAYS)
                .disableServiceConfigLookUp()
                .userAgent("cetera-client")
                .build();
        channels.removeIf(ManagedChannel::isTerminated);
        channels.add(channel);
        return channel;
    }

    private Channel installSpool(Channel channel) {
        if (spool != null) {
            SpoolingFrameListener.install(channel, spool);
        }
        return channel;
    }

    /// Returns a builder for a TCP endpoint. gRPC's own resolver is missing from a fat jar that does not merge
    /// service files. It also rejects host names that are invalid in a URI, such as Docker Compose's names with an
    /// underscore and many IPv6 zones.
    private NettyChannelBuilder tcpChannelBuilder(EndpointAddress endpointAddress) {
        var fallback = new FamilyFallback();
        var builder = builderWithResolver(
                endpointAddress,
                args -> new HostNameResolver(
                        endpointAddress,
                        transportConfig.executor(),
                        args.getSynchronizationContext(),
                        args.getProxyDetector(),
                        fallback));
        if (!Epoll.isAvailable()) {
            return builder.channelFactory(
                    () -> installSpool(fallback.install(new NioSocketChannel())), InetSocketAddress.class);
        }
        return builder.channelFactory(
                        () -> installSpool(fallback.install(new EpollSocketChannel())), InetSocketAddress.class)
                .withOption(EpollChannelOption.TCP_KEEPIDLE, KEEPALIVE_IDLE_SECONDS)
                .withOption(EpollChannelOption.TCP_KEEPINTVL, KEEPALIVE_INTERVAL_SECONDS)
                .withOption(EpollChannelOption.TCP_KEEPCNT, KEEPALIVE_PROBES);
    }

    /// Returns a builder for a Unix socket. Its certificate may name `localhost` or, as Go requires, the socket's
    /// file.
    private NettyChannelBuilder socketChannelBuilder(EndpointAddress endpointAddress) {
        if (!Epoll.isAvailable()) {
            throw new IllegalArgumentException("unix:// endpoints require Linux");
        }
        var fileName = usesTls(endpointAddress) ? endpointAddress.socketName() : null;
        if (fileName == null || fileName.equals(endpointAddress.authority()) || transportConfig.serverName() != null) {
            return NettyChannelBuilder.forAddress(new DomainSocketAddress(endpointAddress.host()))
                    .channelFactory(() -> installSpool(new EpollDomainSocketChannel()), DomainSocketAddress.class)
                    .overrideAuthority(endpointAddress.authority());
        }
        // gRPC assumes this address type of every resolver factory, and only compares the two.
        return builderWithResolver(
                        endpointAddress,
                        args -> new SocketNameResolver(endpointAddress.host(), endpointAddress.authority(), fileName))
                .channelFactory(() -> installSpool(new EpollDomainSocketChannel()), InetSocketAddress.class);
    }

    @SuppressWarnings("deprecation") // no other API sets a resolver for a single channel
    private static NettyChannelBuilder builderWithResolver(
            EndpointAddress endpointAddress, Function<NameResolver.Args, NameResolver> resolvers) {
        return NettyChannelBuilder.forTarget(
                        "host:///" + URLEncoder.encode(endpointAddress.authority(), StandardCharsets.UTF_8))
                .nameResolverFactory(new NameResolver.Factory() {
                    @Override
                    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
                        return resolvers.apply(args);
                    }

                    @Override
                    public String getDefaultScheme() {
                        return "host";
                    }
                });
    }

    /// Stops the event loops once the channels and calls have ended. Waits briefly for that, unless it is called on an
    /// event loop.
    void close(BooleanSupplier hasOpenCalls) {
        if (!closing.getAndSet(true)) {
            stopWhenIdle(hasOpenCalls, System.nanoTime() + TimeUnit.SECONDS.toNanos(DRAIN_TIMEOUT_SECONDS));
        }
        for (EventExecutor loop : eventLoopGroup) {
            if (loop.inEventLoop()) {
                return;
            }
        }
        eventLoopGroup.terminationFuture().awaitUninterruptibly(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /// A channel shuts down asynchronously. If it is reconnecting when its event loop stops, gRPC logs a panic. A call
    /// can outlive its channel, and a message that it sends to a stopped event loop is never released.
    private void stopWhenIdle(BooleanSupplier hasOpenCalls, long deadline) {
        boolean idle = channels.stream().allMatch(ManagedChannel::isTerminated) && !hasOpenCalls.getAsBoolean();
        var unused = idle || deadline - System.nanoTime() <= 0
                ? eventLoopGroup.shutdownGracefully(0, SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                : eventLoopGroup.schedule(() -> stopWhenIdle(hasOpenCalls, deadline), 1, TimeUnit.MILLISECONDS);
    }

    /// Whether connections to the endpoint use TLS.
    boolean usesTls(EndpointAddress endpointAddress) {
        if (transportConfig.scope() == TransportConfig.Scope.ALL_BUT_HTTP && endpointAddress.cleartext()) {
            return false;
        }
        return ssl != null || endpointAddress.secure();
    }

    /// Returns the endpoint's TLS context, or null for plaintext. An endpoint whose scheme requires TLS always has one.
    private @Nullable SslContext sslContextFor(EndpointAddress endpointAddress) {
        if (!usesTls(endpointAddress)) {
            return null;
        }
        return ssl != null ? ssl : sslContext(TlsContexts.context(null, null, null, TlsContexts.Checks.ALL));
    }

    private static SslContext sslContext(SSLContext context) {
        var protocols = new ApplicationProtocolConfig(
                ApplicationProtocolConfig.Protocol.ALPN,
                ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                List.of("h2"));
        return new JdkSslContext(
                context, true, null, IdentityCipherSuiteFilter.INSTANCE, protocols, ClientAuth.NONE, null, false);
    }
}
