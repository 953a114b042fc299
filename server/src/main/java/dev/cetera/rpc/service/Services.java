package dev.cetera.rpc.service;

import dev.cetera.api.ceterapb.ChangeReleaseRequest;
import dev.cetera.api.ceterapb.ClusterStatusGrpc;
import dev.cetera.api.ceterapb.ClusterStatusRequest;
import dev.cetera.api.ceterapb.ReleaseGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.Node;
import dev.cetera.rpc.MethodTraits;
import dev.cetera.rpc.MethodTraits.Trait;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.call.ServiceBuilder;
import dev.cetera.rpc.interceptor.AuthInterceptor;
import dev.cetera.rpc.interceptor.CertificateAuth;
import dev.cetera.rpc.interceptor.DivergenceInterceptor;
import dev.cetera.rpc.interceptor.LearnerInterceptor;
import dev.cetera.rpc.interceptor.MetricsInterceptor;
import dev.cetera.rpc.interceptor.RedirectionInterceptor;
import dev.cetera.rpc.interceptor.RequestParsingGuard;
import io.grpc.HandlerRegistry;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The registry of a member's gRPC methods, by name. Other methods return `UNIMPLEMENTED`. Thread-safe: immutable
/// except for one counter and the health status.
public final class Services extends HandlerRegistry {
    private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();
    private final List<ServerServiceDefinition> services;
    private final LongAdder unaryInFlight = new LongAdder();
    private final HealthService health;
    private final int maxMessageBytes;
    private final RequestInterceptor interceptor;

    /// Creates all services of one member.
    ///
    /// @param extraServices services that are created elsewhere, chiefly the watch service
    /// @param certificateAuth whether client certificates identify users
    public Services(
            Node node,
            RpcLimits limits,
            Metrics metrics,
            List<ServerServiceDefinition> extraServices,
            CertificateAuth certificateAuth,
            RequestInterceptor interceptor) {
        this(
                node,
                limits,
                metrics,
                extraServices,
                task -> Thread.ofVirtual().name("snapshot").start(task),
                certificateAuth,
                interceptor);
    }

    /// Creates services that ignore client certificates.
    public Services(Node node, RpcLimits limits, Metrics metrics, List<ServerServiceDefinition> extraServices) {
        this(node, limits, metrics, extraServices, CertificateAuth.IGNORE, RequestInterceptor.NONE);
    }

    /// Creates services that ignore client certificates and send snapshots on the given executor.
    ///
    /// @param snapshotExecutor the executor for tasks that may block on the disk between messages
    public Services(
            Node node,
            RpcLimits limits,
            Metrics metrics,
            List<ServerServiceDefinition> extraServices,
            Executor snapshotExecutor) {
        this(node, limits, metrics, extraServices, snapshotExecutor, CertificateAuth.IGNORE, RequestInterceptor.NONE);
    }

    private Services(
            Node node,
            RpcLimits limits,
            Metrics metrics,
            List<ServerServiceDefinition> extraServices,
            Executor snapshotExecutor,
            CertificateAuth certificateAuth,
            RequestInterceptor interceptor) {
        this.interceptor = interceptor;
        health = new HealthService(node);
        maxMessageBytes = limits.maxMessageBytes();
        var coreServices = Stream.of(
                new KvService(node, limits, interceptor).definition(),
                new LeaseService(node, limits, interceptor).definition(),
                new ClusterService(node, limits, interceptor).definition(),
                new MaintenanceService(
                                node, limits, metrics.disk.backendSnapshot, snapshotExecutor, health, interceptor)
                        .definition(),
                new AuthService(node, limits, interceptor).definition(),
                new ServiceBuilder(ReleaseGrpc.getServiceDescriptor(), maxMessageBytes, node, interceptor)
                        .unary(ReleaseGrpc.getChangeMethod(), ChangeReleaseRequest.parser(), Node::changeRelease)
                        .build(),
                new ServiceBuilder(ClusterStatusGrpc.getServiceDescriptor(), maxMessageBytes, node, interceptor)
                        .unary(ClusterStatusGrpc.getGetMethod(), ClusterStatusRequest.parser(), Node::clusterStatus)
                        .build(),
                health.definition());
        services = Stream.concat(coreServices, extraServices.stream())
                .map(service -> withInterceptors(
                        AuthInterceptor.service(service, node, certificateAuth), node, metrics, unaryInFlight))
                .toList();
        for (var service : services) {
            for (var method : service.getMethods()) {
                var descriptor = method.getMethodDescriptor();
                boolean chunked = MethodTraits.of(descriptor).has(Trait.CHUNKED);
                methods.put(descriptor.getFullMethodName(), chunked ? asStream(method) : method);
            }
        }
    }

    /// Declares a unary method as server-streaming, so that a [dev.cetera.rpc.ChunkedResponseSink] can send its
    /// response: grpc-java fails a unary call that closes without sending a message through it. The wire format is
    /// the same.
    private static <Q, A> ServerMethodDefinition<Q, A> asStream(ServerMethodDefinition<Q, A> method) {
        return ServerMethodDefinition.create(
                method.getMethodDescriptor().toBuilder()
                        .setType(MethodType.SERVER_STREAMING)
                        .build(),
                method.getServerCallHandler());
    }

    private ServerServiceDefinition withInterceptors(
            ServerServiceDefinition service, Node node, Metrics metrics, LongAdder unaryInFlight) {
        MethodTraits.registerMetrics(service.getServiceDescriptor(), metrics.grpc);
        var intercepted =
                ServerInterceptors.intercept(service, new LearnerInterceptor(node), new DivergenceInterceptor(node));
        return interceptor.wrap(MetricsInterceptor.service(intercepted, node, metrics.grpc, unaryInFlight));
    }

    /// Returns a registry with these services and additional generated ones. Their calls may block indefinitely, so
    /// they are excluded from [#unaryInFlight].
    public HandlerRegistry withServices(List<ServerServiceDefinition> extraServices, Node node, Metrics metrics) {
        return new ExtendedRegistry(
                this,
                extraServices.stream()
                        .map(service -> ServerInterceptors.intercept(service, new RedirectionInterceptor(node)))
                        .map(service -> withInterceptors(
                                RequestParsingGuard.service(service, maxMessageBytes), node, metrics, new LongAdder()))
                        .toList());
    }

    /// Returns the registry of the peer port, which may admit callers that the client port rejects. It has only
    /// what the corruption checks of etcd 3.3 to 3.4.3 call there: HashKV, and the health service for their client.
    public HandlerRegistry forPeers() {
        return new HandlerRegistry() {
            @Override
            public @Nullable ServerMethodDefinition<?, ?> lookupMethod(String methodName, @Nullable String authority) {
                boolean isServed =
                        methodName.equals(MaintenanceGrpc.getHashKVMethod().getFullMethodName())
                                || methodName.startsWith(HealthService.NAME + "/");
                return isServed ? methods.get(methodName) : null;
            }
        };
    }

    /// Makes the gRPC health service report `NOT_SERVING` during a defragmentation.
    public void reportDefragmentation() {
        health.reportDefragmentation();
    }

    /// Returns the number of unary calls that have not completed.
    public long unaryInFlight() {
        return unaryInFlight.sum();
    }

    @Override
    public List<ServerServiceDefinition> getServices() {
        return services;
    }

    @Override
    public @Nullable ServerMethodDefinition<?, ?> lookupMethod(String methodName, @Nullable String authority) {
        return methods.get(methodName);
    }

    /// A registry that adds further services to a [Services] registry. Immutable.
    private static final class ExtendedRegistry extends HandlerRegistry {
        private final Services base;
        private final List<ServerServiceDefinition> extraServices;
        private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();

        ExtendedRegistry(Services base, List<ServerServiceDefinition> extraServices) {
            this.base = base;
            this.extraServices = extraServices;
            for (var service : extraServices) {
                for (var method : service.getMethods()) {
                    methods.put(method.getMethodDescriptor().getFullMethodName(), method);
                }
            }
        }

        @Override
        public List<ServerServiceDefinition> getServices() {
            return Stream.concat(base.getServices().stream(), extraServices.stream())
                    .toList();
        }

        @Override
        public @Nullable ServerMethodDefinition<?, ?> lookupMethod(String methodName, @Nullable String authority) {
            var method = methods.get(methodName);
            return method == null ? base.lookupMethod(methodName, authority) : method;
        }
    }
}
