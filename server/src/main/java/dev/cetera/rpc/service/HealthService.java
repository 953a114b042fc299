package dev.cetera.rpc.service;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.cetera.api.Refusal;
import dev.cetera.node.Node;
import dev.cetera.rpc.MetadataKeys;
import dev.cetera.rpc.Redirection;
import dev.cetera.rpc.RequestParser;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthGrpc;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Implements `grpc.health.v1.Health` as etcd does. The server as a whole (the empty name) is serving, except during a
/// defragmentation if that is configured, because liveness probes use it. The name `readiness` also follows the
/// member's [Assessment]. Other names are unknown; a watch on one reports that and stays open. The two messages have
/// one field each, so no generated code is used. Thread-safe.
final class HealthService {
    static final String NAME = "grpc.health.v1.Health";
    private static final String READINESS = "readiness";
    /// `status: SERVING`
    private static final byte[] SERVING = {1 << 3, 1};
    /// `status: NOT_SERVING`
    private static final byte[] NOT_SERVING = {1 << 3, 2};

    /// `status: SERVICE_UNKNOWN`
    private static final byte[] UNKNOWN = {1 << 3, 3};

    private static final int SERVICE_TAG = WireFormat.FieldType.STRING.getWireType() | 1 << 3;
    private static final int MAX_REQUEST_BYTES = 4096;

    private static final MethodDescriptor<InputStream, InputStream> CHECK = method("Check", MethodType.UNARY);
    private static final MethodDescriptor<InputStream, InputStream> WATCH =
            method("Watch", MethodType.SERVER_STREAMING);

    private enum AfterResponse {
        CLOSE,
        STAY_OPEN
    }

    /// The service name of each watch.
    @GuardedBy("this")
    private final Map<ServerCall<InputStream, InputStream>, String> watches = new HashMap<>();

    @GuardedBy("this")
    private int defragmentations;

    @GuardedBy("this")
    private boolean reportsDefragmentation;

    @GuardedBy("this")
    private boolean isReady = true;

    private final Node node;

    HealthService(Node node) {
        this.node = node;
        node.health().addListener(this::updateReadiness);
    }

    private synchronized void updateReadiness() {
        boolean wasReady = isReady;
        isReady = node.hasLeader()
                && node.divergence() == null
                && node.health().current().probes().isReady();
        if (isReady != wasReady) {
            publish(READINESS::equals);
        }
    }

    synchronized void reportDefragmentation() {
        reportsDefragmentation = true;
    }

    /// Counts a defragmentation until its future completes.
    synchronized void defragmenting(CompletableFuture<?> completion) {
        if (!reportsDefragmentation || completion.isDone()) {
            return;
        }
        if (defragmentations++ == 0) {
            publish(_ -> true);
        }
        var _ = completion.thenRun(this::defragmented);
    }

    private synchronized void defragmented() {
        if (--defragmentations == 0) {
            publish(_ -> true);
        }
    }

    private synchronized void publish(Predicate<String> isChanged) {
        Map.copyOf(watches).forEach((watch, service) -> {
            if (isChanged.test(service) && !watch.isCancelled()) {
                watch.sendMessage(new ByteArrayInputStream(status(service)));
            }
        });
    }

    private synchronized byte[] status(String service) {
        return defragmentations == 0 && (isReady || service.isEmpty()) ? SERVING : NOT_SERVING;
    }

    private synchronized void removeWatch(ServerCall<InputStream, InputStream> watch) {
        watches.remove(watch);
    }

    private static ServiceDescriptor descriptor() {
        return ServiceDescriptor.newBuilder(NAME)
                .setSchemaDescriptor(HealthGrpc.getServiceDescriptor().getSchemaDescriptor())
                .addMethod(CHECK)
                .addMethod(WATCH)
                .build();
    }

    ServerServiceDefinition definition() {
        return ServerServiceDefinition.builder(descriptor())
                .addMethod(CHECK, handler(AfterResponse.CLOSE))
                .addMethod(WATCH, handler(AfterResponse.STAY_OPEN))
                .build();
    }

    private static MethodDescriptor<InputStream, InputStream> method(String name, MethodType type) {
        return MethodDescriptor.newBuilder(RequestParser.MARSHALLER, RequestParser.MARSHALLER)
                .setType(type)
                .setFullMethodName(MethodDescriptor.generateFullMethodName(NAME, name))
                .build();
    }

    private ServerCallHandler<InputStream, InputStream> handler(AfterResponse afterResponse) {
        return (call, headers) -> {
            var refusal = refusalOfClientProbe(headers);
            if (refusal != null) {
                call.close(refusal, new Metadata());
                return new ServerCall.Listener<>() {};
            }
            call.request(1);
            return new ServerCall.Listener<>() {
                @Override
                public void onMessage(InputStream message) {
                    respond(call, message, afterResponse);
                }

                @Override
                public void onCancel() {
                    removeWatch(call);
                }
            };
        };
    }

    /// Cetera's client finds the members to avoid with a check that requires a leader.
    private @Nullable Status refusalOfClientProbe(Metadata headers) {
        if (node.divergence() != null && Redirection.requiresLeader(headers)) {
            return Refusal.DIVERGED.status();
        }
        return node.availability().isRedirecting() && headers.containsKey(MetadataKeys.FAILOVER)
                ? Redirection.STATUS
                : null;
    }

    private synchronized void respond(
            ServerCall<InputStream, InputStream> call, InputStream message, AfterResponse afterResponse) {
        String service;
        try {
            service = parseServiceName(message);
        } catch (IOException e) {
            call.close(Status.INTERNAL.withDescription("grpc: error unmarshalling request"), new Metadata());
            return;
        }
        boolean isKnownService = service.isEmpty() || service.equals(READINESS);
        if (!isKnownService && afterResponse == AfterResponse.CLOSE) {
            call.close(Status.NOT_FOUND.withDescription("unknown service"), new Metadata());
            return;
        }
        call.sendHeaders(new Metadata());
        call.sendMessage(new ByteArrayInputStream(isKnownService ? status(service) : UNKNOWN));
        if (afterResponse == AfterResponse.CLOSE) {
            call.close(Status.OK, new Metadata());
        } else if (isKnownService) {
            watches.put(call, service);
        }
    }

    private static String parseServiceName(InputStream message) throws IOException {
        var in = CodedInputStream.newInstance(message.readNBytes(MAX_REQUEST_BYTES));
        var service = "";
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (tag == SERVICE_TAG) {
                service = in.readStringRequireUtf8();
            } else {
                in.skipField(tag);
            }
        }
        return service;
    }
}
