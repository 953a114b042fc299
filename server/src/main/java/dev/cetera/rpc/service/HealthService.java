package dev.cetera.rpc.service;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.cetera.node.Availability;
import dev.cetera.rpc.MetadataKeys;
import dev.cetera.rpc.RequestParser;
import dev.cetera.rpc.call.Redirection;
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
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// Implements `grpc.health.v1.Health` as etcd does. The server as a whole (the empty name) is serving, except while the
/// member redirects clients, and during a defragmentation if that is configured. Other names are unknown; a watch on
/// one reports that and stays open. The two messages have one field each, so no generated code is used. Thread-safe.
final class HealthService {
    private static final String NAME = "grpc.health.v1.Health";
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

    @GuardedBy("this")
    private final Set<ServerCall<InputStream, InputStream>> watches = new HashSet<>();

    @GuardedBy("this")
    private int defragmentations;

    @GuardedBy("this")
    private boolean reportsDefragmentation;

    @GuardedBy("this")
    private boolean isUnavailable;

    private final Availability availability;

    HealthService(Availability availability) {
        this.availability = availability;
        availability.addListener(this::updateAvailability);
    }

    private synchronized void updateAvailability() {
        if (isUnavailable != availability.isUnavailable()) {
            isUnavailable = !isUnavailable;
            publish();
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
            publish();
        }
        var _ = completion.thenRun(this::defragmented);
    }

    private synchronized void defragmented() {
        if (--defragmentations == 0) {
            publish();
        }
    }

    private synchronized void publish() {
        for (var watch : List.copyOf(watches)) {
            if (!watch.isCancelled()) {
                watch.sendMessage(new ByteArrayInputStream(status()));
            }
        }
    }

    private synchronized byte[] status() {
        return defragmentations == 0 && !isUnavailable ? SERVING : NOT_SERVING;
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
            if (availability.isUnavailable() && headers.containsKey(MetadataKeys.FAILOVER)) {
                call.close(Redirection.STATUS, new Metadata());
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

    private synchronized void respond(
            ServerCall<InputStream, InputStream> call, InputStream message, AfterResponse afterResponse) {
        boolean isKnownService;
        try {
            isKnownService = parseServiceName(message).isEmpty();
        } catch (IOException e) {
            call.close(Status.INTERNAL.withDescription("grpc: error unmarshalling request"), new Metadata());
            return;
        }
        if (!isKnownService && afterResponse == AfterResponse.CLOSE) {
            call.close(Status.NOT_FOUND.withDescription("unknown service"), new Metadata());
            return;
        }
        call.sendHeaders(new Metadata());
        call.sendMessage(new ByteArrayInputStream(isKnownService ? status() : UNKNOWN));
        if (afterResponse == AfterResponse.CLOSE) {
            call.close(Status.OK, new Metadata());
        } else if (isKnownService) {
            watches.add(call);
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
