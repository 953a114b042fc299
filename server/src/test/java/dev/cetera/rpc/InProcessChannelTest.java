package dev.cetera.rpc;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.cetera.rpc.GrpcRequests.putRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.common.util.concurrent.ListenableFuture;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthUserListRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.api.etcdserverpb.SnapshotResponse;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.v3lockpb.LockGrpc;
import dev.cetera.api.v3lockpb.LockRequest;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.FakeNode;
import dev.cetera.rpc.service.Services;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.util.MutableHandlerRegistry;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class InProcessChannelTest {
    private final FakeNode node = new FakeNode();
    private final InProcessChannel inProcessChannel = new InProcessChannel();

    InProcessChannelTest() {
        inProcessChannel.serve(
                new Services(node, new RpcLimits(4, 1 << 20), new Metrics(Metrics.Detail.BASIC), List.of()));
    }

    @AfterEach
    void close() {
        node.close();
    }

    /// Records the responses and the status of a call.
    private static final class RecordingListener<A> extends ClientCall.Listener<A> {
        final Semaphore messages = new Semaphore(0);
        final List<A> responses = new ArrayList<>();
        final CompletableFuture<Status> closeStatus = new CompletableFuture<>();

        @Override
        public void onMessage(A message) {
            responses.add(message);
            messages.release();
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            closeStatus.complete(status);
        }

        void await(int count) throws InterruptedException {
            assertThat(messages.tryAcquire(count, 20, TimeUnit.SECONDS)).isTrue();
        }

        Status awaitStatus() throws Exception {
            return closeStatus.get(20, TimeUnit.SECONDS);
        }
    }

    @Test
    void generatedStubsWorkInProcess() throws Exception {
        var kv = KVGrpc.newFutureStub(inProcessChannel.channel());
        var key = copyFromUtf8("a");
        kv.put(putRequest(key, key)).get();
        var response = kv.range(RangeRequest.newBuilder().setKey(key).build()).get();
        assertThat(response.getKvs(0).getValue()).isEqualTo(key);
    }

    private static Status errorStatus(ListenableFuture<?> call) {
        return Status.fromThrowable(
                catchThrowableOfType(ExecutionException.class, call::get).getCause());
    }

    @Test
    void errorsAndUnknownMethodsArriveAsGrpcStatuses() {
        var emptyRequest = RangeRequest.getDefaultInstance();
        assertThat(errorStatus(KVGrpc.newFutureStub(inProcessChannel.channel()).range(emptyRequest))
                        .getDescription())
                .isEqualTo("etcdserver: key is not provided");
        assertThat(errorStatus(AuthGrpc.newFutureStub(new InProcessChannel().channel())
                                .userList(AuthUserListRequest.getDefaultInstance()))
                        .getDescription())
                .isEqualTo("etcdserver: server stopped");
        var unimplementedCall =
                LockGrpc.newFutureStub(inProcessChannel.channel()).lock(LockRequest.getDefaultInstance());
        assertThat(errorStatus(unimplementedCall).getCode()).isEqualTo(Status.Code.UNIMPLEMENTED);
    }

    @Test
    void identityMetadataReachesTheService() {
        node.hasLeader = false;
        var identity = new Metadata();
        identity.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
        var range = RangeRequest.newBuilder().setKey(copyFromUtf8("a")).build();
        assertThat(errorStatus(KVGrpc.newFutureStub(inProcessChannel.onBehalfOf(identity, Attributes.EMPTY))
                                .range(range))
                        .getDescription())
                .isEqualTo("etcdserver: no leader");
    }

    @Test
    void onlyRequestedResponsesAreDelivered() throws Exception {
        node.snapshotData = new byte[300_000];
        for (int i = 0; i < node.snapshotData.length; i++) {
            node.snapshotData[i] = (byte) ((i * 31) >> 5);
        }
        var listener = new RecordingListener<SnapshotResponse>();
        var call = inProcessChannel.channel().newCall(MaintenanceGrpc.getSnapshotMethod(), CallOptions.DEFAULT);
        call.start(listener, new Metadata());
        call.sendMessage(SnapshotRequest.getDefaultInstance());
        call.halfClose();
        int requestedCount = 0;
        while (!listener.closeStatus.isDone()) {
            assertThat(listener.responses).hasSize(requestedCount);
            call.request(1);
            if (requestedCount < 11) {
                listener.await(1); // ten chunks and the digest
                requestedCount++;
            } else {
                listener.awaitStatus();
            }
        }
        assertThat(listener.awaitStatus().isOk()).isTrue();
        var image = new ByteArrayOutputStream();
        for (var response : listener.responses.subList(0, 10)) {
            response.getBlob().writeTo(image);
        }
        assertThat(image.toByteArray()).isEqualTo(node.snapshotData);
    }

    @Test
    void serverCallIsReadyOnlyWhileAResponseIsRequested() {
        var serverCallRef = new AtomicReference<ServerCall<WatchRequest, WatchResponse>>();
        var readyNotifications = new AtomicInteger();
        var registry = new MutableHandlerRegistry();
        registry.addService(ServerServiceDefinition.builder("etcdserverpb.Watch")
                .addMethod(WatchGrpc.getWatchMethod(), (call, _) -> {
                    serverCallRef.set(call);
                    return new ServerCall.Listener<>() {
                        @Override
                        public void onReady() {
                            readyNotifications.incrementAndGet();
                        }
                    };
                })
                .build());
        var watchChannel = new InProcessChannel();
        watchChannel.serve(registry);
        var clientCall = watchChannel.channel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        clientCall.start(new RecordingListener<>(), new Metadata());
        var serverCall = serverCallRef.get();
        assertThat(serverCall.isReady()).isFalse();
        for (int requestedCount = 1; requestedCount <= 2; requestedCount++) {
            clientCall.request(1);
            assertThat(serverCall.isReady()).isTrue();
            assertThat(readyNotifications).hasValue(requestedCount);
            serverCall.sendMessage(WatchResponse.getDefaultInstance());
            assertThat(serverCall.isReady()).isFalse();
        }
    }

    @Test
    void bidirectionalStreamDeliversResponsesInOrder() throws Exception {
        var listener = new RecordingListener<LeaseKeepAliveResponse>();
        var call = inProcessChannel.channel().newCall(LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT);
        call.start(listener, new Metadata());
        call.request(10);
        for (int id = 1; id <= 3; id++) {
            call.sendMessage(LeaseKeepAliveRequest.newBuilder().setID(id).build());
        }
        listener.await(3);
        assertThat(listener.responses.stream().map(LeaseKeepAliveResponse::getID))
                .containsExactly(1L, 2L, 3L);
        assertThat(listener.closeStatus).isNotDone();
        call.halfClose();
        assertThat(listener.awaitStatus().isOk()).isTrue();
    }

    @Test
    void canceledCallClosesAsCancelledWithoutAResponse() throws Exception {
        node.unresponsive = true;
        var listener = new RecordingListener<LeaseKeepAliveResponse>();
        var call = inProcessChannel.channel().newCall(LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT);
        call.start(listener, new Metadata());
        call.request(1);
        call.sendMessage(LeaseKeepAliveRequest.newBuilder().setID(1).build());
        call.cancel("enough", null);
        call.cancel("enough", null);
        assertThat(listener.awaitStatus().getCode()).isEqualTo(Status.Code.CANCELLED);
        assertThat(listener.responses).isEmpty();
    }

    @Test
    void nestedCallDoesNotUseTheOriginalCallsResponseSink() {
        var sink = new ChunkedResponseSink() {
            @Override
            public int startingStreamId() {
                throw new AssertionError("not this call's");
            }

            @Override
            public void send(int stream, int size, Source source) {
                throw new AssertionError("not this call's");
            }

            @Override
            public void adjustUnsentBytes(int change) {
                throw new AssertionError("not this call's");
            }

            @Override
            public void startWhenWritable(ScheduledCall call) {
                throw new AssertionError("not this call's");
            }
        };
        var attributes =
                Attributes.newBuilder().set(ChunkedResponseSink.KEY, sink).build();
        var range = RangeRequest.newBuilder().setKey(copyFromUtf8("a")).build();
        assertThat(KVGrpc.newFutureStub(inProcessChannel.onBehalfOf(new Metadata(), attributes))
                        .range(range))
                .succeedsWithin(Duration.ofSeconds(20));
    }
}
