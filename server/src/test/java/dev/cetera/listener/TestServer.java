package dev.cetera.listener;

import static java.net.InetAddress.getLoopbackAddress;

import dev.cetera.config.Config.KeepAlive;
import dev.cetera.http.ops.OpsRoutes;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.UnsentAccount;
import dev.cetera.metrics.Metrics;
import dev.cetera.net.BindFailure;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.EventLoops;
import dev.cetera.net.ListenOptions;
import dev.cetera.net.ListenerSecurity;
import dev.cetera.node.FakeNode;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.service.Services;
import io.grpc.ManagedChannel;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelHandler;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.Supplier;

/// A real client listener on a free port, backed by a [FakeNode].
public final class TestServer implements AutoCloseable {
    public static final RpcLimits LIMITS = new RpcLimits(4, 1000);

    public final FakeNode node = new FakeNode();
    public final Metrics metrics = new Metrics(Metrics.Detail.WITH_DURATIONS);
    public final MuxListener port;
    public final Services services;
    private final EventLoops eventLoops = EventLoops.create();
    private final ManagedChannel channel;
    private final OpenCalls openCalls = new OpenCalls();
    private final UnsentAccount otherClients = new UnsentAccount(
            eventLoops.unsentBudget(), (task, _) -> eventLoops.clientLoops().execute(task), () -> {});

    public TestServer() throws BindFailure {
        this(ConnectionTimeouts.DEFAULT);
    }

    public TestServer(ConnectionTimeouts timeouts) throws BindFailure {
        this(timeouts, ListenerSecurity.NONE);
    }

    public TestServer(ConnectionTimeouts timeouts, ListenerSecurity listenerSecurity) throws BindFailure {
        this(timeouts, listenerSecurity, List::of, List.of(), LIMITS, ListenOptions.DEFAULT);
    }

    /// @param frontHandlers creates the handlers in front of the router
    public TestServer(
            ConnectionTimeouts timeouts,
            ListenerSecurity listenerSecurity,
            Supplier<List<ChannelHandler>> frontHandlers)
            throws BindFailure {
        this(timeouts, listenerSecurity, frontHandlers, List.of(), LIMITS, ListenOptions.DEFAULT);
    }

    /// Serves further gRPC services in addition to the node's.
    public TestServer(ConnectionTimeouts timeouts, List<ServerServiceDefinition> extraServices) throws BindFailure {
        this(timeouts, ListenerSecurity.NONE, List::of, extraServices, LIMITS, ListenOptions.DEFAULT);
    }

    /// Uses other request limits than [#LIMITS].
    public TestServer(RpcLimits limits) throws BindFailure {
        this(ConnectionTimeouts.DEFAULT, ListenerSecurity.NONE, List::of, List.of(), limits, ListenOptions.DEFAULT);
    }

    /// Listens with other options than the default.
    public TestServer(ListenOptions options) throws BindFailure {
        this(ConnectionTimeouts.DEFAULT, ListenerSecurity.NONE, List::of, List.of(), LIMITS, options);
    }

    private TestServer(
            ConnectionTimeouts timeouts,
            ListenerSecurity listenerSecurity,
            Supplier<List<ChannelHandler>> frontHandlers,
            List<ServerServiceDefinition> extraServices,
            RpcLimits limits,
            ListenOptions options)
            throws BindFailure {
        port = MuxListener.forClients(
                eventLoops,
                List.of(new MuxListener.Address(
                        new InetSocketAddress(getLoopbackAddress(), 0), "127.0.0.1:0", listenerSecurity, options)),
                limits.maxMessageBytes(),
                new KeepAlive(5_000_000_000L, 7_200_000_000_000L, 20_000_000_000L),
                metrics,
                frontHandlers,
                timeouts);
        services = new Services(node, limits, metrics, extraServices);
        port.serve(services, OpsRoutes.forClientPort(node, metrics, _ -> {}));
        channel = NettyChannelBuilder.forAddress(address())
                .usePlaintext()
                .flowControlWindow(NettyChannelBuilder.DEFAULT_FLOW_CONTROL_WINDOW) // or it grows with the bandwidth
                .intercept(openCalls)
                .build();
    }

    public InetSocketAddress address() {
        return port.addresses().getFirst();
    }

    public ManagedChannel channel() {
        return channel;
    }

    public ClientMemory memory() {
        return eventLoops.clientMemory();
    }

    /// Simulates response bytes that the clients of other ports have not read.
    public void addUnsentBytes(long bytes) {
        otherClients.addHeldBytes(bytes);
    }

    /// Simulates calls that wait for what the readers' views hold.
    public void demandViews() {
        eventLoops.unsentBudget().addViewDemand(() -> true);
    }

    /// Returns the unsent response bytes that count toward the limit for all connections.
    public long unsentBytes() {
        return eventLoops.unsentBudget().usedBytes();
    }

    public boolean hasWaitingResponses() {
        return eventLoops.unsentBudget().waiterCount() > 0;
    }

    @Override
    public void close() {
        openCalls.cancelAll();
        channel.shutdownNow();
        port.close();
        eventLoops.close();
        node.close();
    }
}
