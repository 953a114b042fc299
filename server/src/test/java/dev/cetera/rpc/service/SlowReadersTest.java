package dev.cetera.rpc.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.api.etcdserverpb.SnapshotResponse;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.FakeNode;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.rpc.FakeCall;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.call.UnaryHandler;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// Tests the memory and snapshots that a member holds for clients that do not read.
final class SlowReadersTest {
    private static final RpcLimits LIMITS = new RpcLimits(128, 1 << 20);

    @Test
    void snapshotIsClosedAfterAReadError() throws Exception {
        try (var node = new FakeNode()) {
            node.snapshotReadError = new InternalError("a fault occurred in an unsafe memory access operation");
            var durations = new Metrics(Metrics.Detail.BASIC).disk.backendSnapshot;
            var stream = new SnapshotStream(node, durations, Runnable::run, RequestInterceptor.NONE);
            var call = new FakeCall<SnapshotResponse>();
            call.ready = true;
            call.startWithRequest(stream, SnapshotRequest.getDefaultInstance()).onHalfClose();
            assertThat(call.awaitStatusCode()).isEqualTo(Status.Code.UNKNOWN);
            assertThat(node.openSnapshots).isEmpty();
        }
    }

    @Test
    void snapshotReadsOneChunkAheadOfTheClient() throws Exception {
        var call = new FakeCall<SnapshotResponse>();
        call.ready = true;
        call.maxSent = 1;
        var node = new FakeNode();
        ServerCall.Listener<InputStream> listener;
        try (node) {
            var durations = new Metrics(Metrics.Detail.BASIC).disk.backendSnapshot;
            var stream = new SnapshotStream(node, durations, Runnable::run, RequestInterceptor.NONE);
            listener = call.startWithRequest(stream, SnapshotRequest.getDefaultInstance());
            listener.onHalfClose();
        }
        assertThat(call.sent).hasSize(1); // closing the node waits for its response
        assertThat(node.snapshotReadBytes).hasValue(2 * SnapshotStream.CHUNK_BYTES);
        listener.onCancel();
        assertThat(node.openSnapshots).isEmpty();
    }

    @Test
    void nextKeepAliveIsRequestedOnceTheResponseIsRead() {
        var call = new FakeCall<LeaseKeepAliveResponse>();
        ServerCall.Listener<InputStream> listener;
        try (var node = new FakeNode()) {
            var stream = new KeepAliveStream(node, LIMITS.maxMessageBytes(), RequestInterceptor.NONE);
            listener = call.startWithRequest(
                    stream, LeaseKeepAliveRequest.newBuilder().setID(7).build());
        }
        assertThat(call.sent).hasSize(1); // closing the node waits for its response
        assertThat(call.requested).hasValue(KeepAliveStream.MAX_IN_FLIGHT);
        call.ready = true;
        listener.onReady();
        assertThat(call.requested).hasValue(KeepAliveStream.MAX_IN_FLIGHT + 1);
    }

    /// Counts the bytes that grpc-java buffers, and starts either all calls or none.
    private static final class CountingSink implements ChunkedResponseSink {
        final AtomicLong unsentBytes = new AtomicLong();
        final List<ScheduledCall> waitingCalls = new ArrayList<>();
        boolean isBackedUp;

        @Override
        public int startingStreamId() {
            return 0;
        }

        @Override
        public void send(int stream, int size, Source source) {
            throw new IllegalStateException("nothing is that long");
        }

        @Override
        public void adjustUnsentBytes(int change) {
            unsentBytes.addAndGet(change);
        }

        @Override
        public void startWhenWritable(ScheduledCall call) {
            if (isBackedUp) {
                waitingCalls.add(call);
            } else {
                call.begin();
            }
        }
    }

    private static void assertCounted(LeaseTimeToLiveResponse response, long bytes) {
        var sink = new CountingSink();
        var call = new FakeCall<LeaseTimeToLiveResponse>(
                Attributes.newBuilder().set(ChunkedResponseSink.KEY, sink).build());
        try (var node = new FakeNode()) {
            var unaryHandler = new UnaryHandler<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>(
                    LeaseTimeToLiveRequest.parser(),
                    1000,
                    node,
                    RequestInterceptor.NONE,
                    (_, _, callback) -> callback.onSuccess(response));
            var listener = call.startWithRequest(unaryHandler, LeaseTimeToLiveRequest.getDefaultInstance());
            listener.onHalfClose();
            assertThat(sink.unsentBytes).hasValue(bytes);
            listener.onComplete();
            assertThat(sink.unsentBytes).hasValue(0);
        }
    }

    @Test
    void unsentResponseCountsAsItsGrpcBufferSize() {
        assertCounted(LeaseTimeToLiveResponse.getDefaultInstance(), 4096);
        var large = LeaseTimeToLiveResponse.newBuilder()
                .addKeys(ByteString.copyFrom(new byte[100_000]))
                .build();
        assertCounted(large, large.getSerializedSize());
    }

    /// Once parsed, it could take many times the memory that is counted for it.
    @Test
    void aRequestIsNotParsedWhileItsCallWaits() throws Exception {
        var sink = new CountingSink();
        sink.isBackedUp = true;
        var call = new FakeCall<LeaseTimeToLiveResponse>(
                Attributes.newBuilder().set(ChunkedResponseSink.KEY, sink).build());
        try (var node = new FakeNode()) {
            var unaryHandler = new UnaryHandler<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>(
                    LeaseTimeToLiveRequest.parser(), 1000, node, RequestInterceptor.NONE, (_, _, _) -> {
                        throw new AssertionError("that was no request");
                    });
            var listener = unaryHandler.startCall(call, new Metadata());
            listener.onMessage(new ByteArrayInputStream(new byte[] {-1, -1, -1}));
            listener.onHalfClose();
            assertThat(sink.waitingCalls).hasSize(1);
            assertThat(sink.waitingCalls.getFirst().bytes()).isEqualTo(3);
            sink.waitingCalls.getFirst().begin();
            assertThat(call.awaitStatusCode()).isEqualTo(Status.Code.INTERNAL);
        }
    }
}
