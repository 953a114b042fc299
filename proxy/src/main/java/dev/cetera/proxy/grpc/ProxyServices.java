package dev.cetera.proxy.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.cetera.api.ceterapb.ClusterStatusGrpc;
import dev.cetera.api.ceterapb.UsageGrpc;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.RangeStreamResponse;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.v3electionpb.ElectionGrpc;
import dev.cetera.api.v3lockpb.LockGrpc;
import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.metrics.GrpcProxyMetrics;
import dev.cetera.proxy.grpc.call.Encoded;
import dev.cetera.proxy.grpc.call.Namespace;
import dev.cetera.proxy.grpc.call.Payload;
import dev.cetera.proxy.grpc.call.ProxyThread;
import dev.cetera.proxy.grpc.call.Upstream;
import dev.cetera.proxy.grpc.watch.WatchCoalescer;
import dev.cetera.proxy.grpc.watch.WatchLimits;
import dev.cetera.rpc.MethodTraits;
import dev.cetera.rpc.RequestParser;
import io.grpc.HandlerRegistry;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.health.v1.HealthGrpc;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The gRPC methods of the proxy. Those without a handler of their own are relayed unchanged. Thread-safe.
final class ProxyServices extends HandlerRegistry implements AutoCloseable {
    private static final List<ServiceDescriptor> SERVICES = List.of(
            KVGrpc.getServiceDescriptor(),
            WatchGrpc.getServiceDescriptor(),
            LeaseGrpc.getServiceDescriptor(),
            ClusterGrpc.getServiceDescriptor(),
            MaintenanceGrpc.getServiceDescriptor(),
            AuthGrpc.getServiceDescriptor(),
            ElectionGrpc.getServiceDescriptor(),
            LockGrpc.getServiceDescriptor(),
            ClusterStatusGrpc.getServiceDescriptor(),
            UsageGrpc.getServiceDescriptor(),
            HealthGrpc.getServiceDescriptor());

    /// Methods that clear the whole cache, because they change keys, history or permissions that cannot be derived
    /// from the request.
    private static final Set<MethodDescriptor<?, ?>> CACHE_CLEARING_METHODS = Set.of(
            KVGrpc.getCompactMethod(),
            LeaseGrpc.getLeaseRevokeMethod(),
            LockGrpc.getLockMethod(),
            LockGrpc.getUnlockMethod(),
            ElectionGrpc.getCampaignMethod(),
            ElectionGrpc.getProclaimMethod(),
            ElectionGrpc.getResignMethod(),
            AuthGrpc.getAuthEnableMethod(),
            AuthGrpc.getAuthDisableMethod(),
            AuthGrpc.getUserDeleteMethod(),
            AuthGrpc.getUserChangePasswordMethod(),
            AuthGrpc.getUserRevokeRoleMethod(),
            AuthGrpc.getRoleDeleteMethod(),
            AuthGrpc.getRoleGrantPermissionMethod(),
            AuthGrpc.getRoleRevokePermissionMethod());

    private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();
    private final Upstream upstream;
    private final GrpcProxyMetrics metrics;
    private final int maxRequestBytes;
    private final boolean isLoggingEnabled;
    private final RangeCache cache = new RangeCache(HeapPlan.CURRENT.bytes(Budget.PROXY_CACHE), System::nanoTime);
    private final WatchCoalescer watches;

    /// By method name. Each has its own queue, so that slow lists do not delay a backup.
    private final Map<String, TransferQueue> transfers = Map.of(
            KVGrpc.getRangeStreamMethod().getFullMethodName(), new TransferQueue(),
            MaintenanceGrpc.getSnapshotMethod().getFullMethodName(), new TransferQueue());

    /// Separate from the relay thread, so that a snapshot transfer cannot delay a lease renewal.
    private final ProxyThread leaseThread;

    private final ProxyThread relayThread;

    /// The service options, derived from the flags. Immutable.
    ///
    /// @param ordered see `--experimental-serializable-ordering`
    /// @param isLoggingEnabled whether every call is logged
    record Options(
            Namespace namespace,
            int maxRequestBytes,
            WatchLimits watchLimits,
            boolean ordered,
            boolean isLoggingEnabled) {}

    /// @param registration null to list the real members
    ProxyServices(
            Upstream upstream,
            Options options,
            @Nullable Registration registration,
            GrpcProxyMetrics metrics,
            Consumer<Throwable> onFatalError) {
        this.upstream = upstream;
        this.metrics = metrics;
        this.maxRequestBytes = options.maxRequestBytes();
        this.isLoggingEnabled = options.isLoggingEnabled();
        var namespace = options.namespace();
        watches =
                new WatchCoalescer(upstream, namespace, options.watchLimits(), maxRequestBytes, metrics, onFatalError);
        leaseThread = new ProxyThread("proxy-lease", onFatalError);
        relayThread = new ProxyThread("proxy-relay", onFatalError);
        for (var service : SERVICES) {
            MethodTraits.registerMetrics(service, metrics.grpc);
            service.getMethods().forEach(this::addRelay);
        }

        var kv = new KvProxy(upstream, namespace, cache, options.ordered(), metrics);
        addUnary(KVGrpc.getRangeMethod(), kv::range);
        addUnary(KVGrpc.getPutMethod(), kv::put);
        addUnary(KVGrpc.getDeleteRangeMethod(), kv::deleteRange);
        addUnary(KVGrpc.getTxnMethod(), kv::txn);
        add(WatchGrpc.getWatchMethod(), watches);
        add(
                LeaseGrpc.getLeaseKeepAliveMethod(),
                new KeepAliveCoalescer(upstream, leaseThread, maxRequestBytes, metrics.upstreamRenewals));
        if (registration != null) {
            addUnary(ClusterGrpc.getMemberListMethod(), (_, _) -> registration.memberList());
        }
        if (!namespace.isEmpty()) {
            addStream(
                    KVGrpc.getRangeStreamMethod(),
                    namespace::addPrefix,
                    Encoded.transformer(RangeStreamResponse.parser(), namespace::removePrefix));
            var timeToLive = Encoded.withRawResponses(LeaseGrpc.getLeaseTimeToLiveMethod());
            var removePrefix = Encoded.transformer(LeaseTimeToLiveResponse.parser(), namespace::removePrefix);
            addUnary(timeToLive, (caller, request) -> {
                var call = upstream.call(timeToLive, request, caller.settings());
                return UnaryRelay.mapResponse(call, removePrefix);
            });
        }
    }

    @SuppressWarnings("unchecked") // all services are generated from protobuf
    private void addRelay(MethodDescriptor<?, ?> generated) {
        var method = Encoded.withRawResponses((MethodDescriptor<Message, ?>) generated);
        if (method.getType() == MethodType.SERVER_STREAMING) {
            addStream(method, UnaryOperator.identity(), UnaryOperator.identity());
        } else if (CACHE_CLEARING_METHODS.contains(generated)) {
            addUnary(
                    method,
                    (caller, request) ->
                            KvProxy.invalidateAfter(upstream.call(method, request, caller.settings()), cache::clear));
        } else if (method.getType() == MethodType.UNARY) {
            addUnary(method, (caller, request) -> upstream.call(method, request, caller.settings()));
        }
    }

    private <Q extends Message> void addUnary(MethodDescriptor<Q, ?> method, UnaryRelay.Operation<Q> operation) {
        add(method, UnaryRelay.handler(parser(method), maxRequestBytes, operation));
    }

    private <Q extends Message> void addStream(
            MethodDescriptor<Q, ?> method, UnaryOperator<Q> requestMapper, UnaryOperator<Payload> responseMapper) {
        var queue = transfers.get(method.getFullMethodName());
        RelayPolicy policy = queue == null ? new RelayPolicy.Observer() : new RelayPolicy.Transfer(queue);
        var route = new StreamRelay.Route<>(
                upstream, relayThread, policy, Encoded.withRawResponses(method), requestMapper, responseMapper);
        var parser = parser(method);
        add(method, (call, headers) -> new StreamRelay<>(call, headers, parser, maxRequestBytes, route));
    }

    private void add(MethodDescriptor<?, ?> method, ServerCallHandler<InputStream, ByteString> handler) {
        // For a unary method, grpc-java would hold back the headers, and require a message that it has sent itself.
        var type = method.getType() == MethodType.UNARY ? MethodType.SERVER_STREAMING : method.getType();
        methods.put(
                method.getFullMethodName(),
                ServerMethodDefinition.create(
                        method.toBuilder(RequestParser.MARSHALLER, Encoded.MARSHALLER)
                                .setType(type)
                                .build(),
                        new CallObserver<>(handler, metrics.grpc.of(method), isLoggingEnabled)));
    }

    @SuppressWarnings("unchecked") // a message's parser returns messages of the same type
    private static <Q extends Message> Parser<Q> parser(MethodDescriptor<Q, ?> method) {
        var marshaller = (MethodDescriptor.PrototypeMarshaller<Q>) method.getRequestMarshaller();
        return (Parser<Q>)
                Objects.requireNonNull(marshaller.getMessagePrototype()).getParserForType();
    }

    boolean hasWaitingTransfers() {
        return transfers.values().stream().anyMatch(TransferQueue::hasWaiters);
    }

    @Override
    public @Nullable ServerMethodDefinition<?, ?> lookupMethod(String methodName, @Nullable String authority) {
        return methods.get(methodName);
    }

    @Override
    public void close() {
        watches.close();
        leaseThread.close();
        relayThread.close();
    }
}
