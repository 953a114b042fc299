package dev.cetera.client.transport;

import dev.cetera.client.call.ConnectFailures;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.LoadBalancerProvider;
import io.grpc.LoadBalancerRegistry;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/// Adapts to the way in which the application's build has selected and packaged gRPC's jars. Thread-safe.
///
/// The client does not rely on gRPC's service files, because a fat jar may keep only one of each name. Every TCP
/// channel therefore gets a [HostNameResolver]. The check for incompatible jars does not cover code that only an open
/// connection runs.
final class GrpcLibraries {
    /// A class of grpc-core, which is only a run-time dependency.
    private static final String PICK_FIRST = "io.grpc.internal.PickFirstLoadBalancerProvider";

    /// Whether [#prepare] has succeeded. Concurrent first calls repeat its steps, which is harmless.
    private static volatile boolean prepared;

    private GrpcLibraries() {}

    /// Makes sure that channels can connect.
    ///
    /// @throws LinkageError if gRPC's jars are incompatible with each other
    static void prepare(EventLoopGroup eventLoops) {
        if (prepared) {
            return;
        }
        try {
            var pickFirst = Class.forName(PICK_FIRST).asSubclass(LoadBalancerProvider.class);
            var registry = LoadBalancerRegistry.getDefaultRegistry();
            // Several jars have this service file, and a fat jar may have kept another one than grpc-core's.
            if (registry.getProvider("pick_first") == null) {
                registry.register(pickFirst.getConstructor().newInstance());
            }
            if (!areOfOneRelease(pickFirst, Status.class) || !areOfOneRelease(pickFirst, NettyChannelBuilder.class)) {
                linkTransport(eventLoops);
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(ConnectFailures.incompatibleLibraries(e), e);
        }
        prepared = true;
    }

    /// Whether two classes are in separate jars of the same version. A fat jar has only the application's version.
    private static boolean areOfOneRelease(Class<?> first, Class<?> second) {
        var version = first.getPackage().getImplementationVersion();
        return version != null
                && version.equals(second.getPackage().getImplementationVersion())
                && !Objects.equals(
                        first.getProtectionDomain().getCodeSource(),
                        second.getProtectionDomain().getCodeSource());
    }

    /// Runs a connection attempt on this thread, up to the creation of its socket. Version numbers cannot replace
    /// this, because many mixed releases work. A real channel would fail in the background, and its calls would
    /// only wait.
    private static void linkTransport(EventLoopGroup eventLoops) {
        var channel = NettyChannelBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 1))
                .channelFactory(
                        () -> {
                            throw new UnsupportedOperationException("the linkage check opens no socket");
                        },
                        InetSocketAddress.class)
                .eventLoopGroup(eventLoops)
                .directExecutor()
                .usePlaintext()
                .build();
        try {
            channel.getState(true);
            // gRPC reveals why a channel is down only by failing a call.
            var outcome = new CompletableFuture<Status>();
            var listener = new ClientCall.Listener<byte[]>() {
                @Override
                public void onClose(Status status, Metadata trailers) {
                    outcome.complete(status);
                }
            };
            channel.newCall(Endpoint.HEALTH_CHECK, CallOptions.DEFAULT).start(listener, new Metadata());
            if (outcome.getNow(Status.OK).getCause() instanceof LinkageError error) {
                throw error;
            }
        } finally {
            channel.shutdownNow();
        }
    }
}
