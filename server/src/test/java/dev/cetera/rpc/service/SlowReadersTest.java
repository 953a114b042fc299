package dev.cetera.rpc.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.api.etcdserverpb.SnapshotResponse;
import dev.cetera.http.LazyValues;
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
    private static final RpcLimits HURRIED = new RpcLimits(128, 1 << 20, 50, RpcLimits.UNREAD_BYTES);

    @Test
    void aListOfWhichNothingIsReadIsLetGo() throws Exception {
        try (var node = new FakeNode()) {
            var list = new LazyValues(9_000, 1_000);
            node.list = list;
            var everything = ByteString.copyFrom(new byte[1]);
            var all = RangeRequest.newBuilder().setKey(everything).setRangeEnd(everything);
            var call = new FakeCall<RangeStream.Chunk>();
            call.ask(
                            new RangeStream(
                                    node,
                                    HURRIED,
                                    new KvService(node, HURRIED, RequestInterceptor.NONE),
                                    RequestInterceptor.NONE),
                            all.build())
                    .onHalfClose();
            assertThat(call.code()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
            assertThat(list.closed).isDone();
        }
    }

    @Test
    void aSnapshotOfWhichNothingIsReadIsLetGo() throws Exception {
        try (var node = new FakeNode()) {
            var durations = new Metrics(Metrics.Detail.BASIC).disk.backendSnapshot;
            var stream =
                    new SnapshotStream(node, durations, Runnable::run, HURRIED.readMillis(), RequestInterceptor.NONE);
            var call = new FakeCall<SnapshotResponse>();
            call.ask(stream, SnapshotRequest.getDefaultInstance()).onHalfClose();
            assertThat(call.code()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
            assertThat(node.images).isEmpty();
        }
    }

    @Test
    void aSnapshotThatCantBeReadIsLetGo() throws Exception {
        try (var node = new FakeNode()) {
            node.damage = new InternalError("a fault occurred in an unsafe memory access operation");
            var durations = new Metrics(Metrics.Detail.BASIC).disk.backendSnapshot;
            var stream =
                    new SnapshotStream(node, durations, Runnable::run, HURRIED.readMillis(), RequestInterceptor.NONE);
            var call = new FakeCall<SnapshotResponse>();
            call.ready = true;
            call.ask(stream, SnapshotRequest.getDefaultInstance()).onHalfClose();
            assertThat(call.code()).isEqualTo(Status.Code.UNKNOWN);
            assertThat(node.images).isEmpty();
        }
    }

    @Test
    void theNextKeepAliveIsTakenWhenTheAnswerBeforeIsRead() {
        var call = new FakeCall<LeaseKeepAliveResponse>();
        ServerCall.Listener<InputStream> listener;
        try (var node = new FakeNode()) {
            var stream = new KeepAliveStream(node, HURRIED.maxMessageBytes(), RequestInterceptor.NONE);
            listener =
                    call.ask(stream, LeaseKeepAliveRequest.newBuilder().setID(7).build());
        }
        assertThat(call.sent).hasSize(1); // closing the node waits for its response
        assertThat(call.requested).hasValue(KeepAliveStream.AT_ONCE);
        call.ready = true;
        listener.onReady();
        assertThat(call.requested).hasValue(KeepAliveStream.AT_ONCE + 1);
    }

    /// Counts the bytes that grpc-java buffers, and starts either all calls or none.
    private static final class Account implements ChunkedResponseSink {
        final AtomicLong unsent = new AtomicLong();
        final List<ScheduledCall> waiting = new ArrayList<>();
        boolean crowded;

        @Override
        public int beginning() {
            return 0;
        }

        @Override
        public void send(int stream, int size, Source source) {
            throw new IllegalStateException("nothing is that long");
        }

        @Override
        public void unsent(int change) {
            unsent.addAndGet(change);
        }

        @Override
        public void whenRoom(ScheduledCall call) {
            if (crowded) {
                waiting.add(call);
            } else {
                call.begin();
            }
        }
    }

    private static void assertCounted(LeaseTimeToLiveResponse answer, long bytes) {
        var outlet = new Account();
        var call = new FakeCall<LeaseTimeToLiveResponse>(
                Attributes.newBuilder().set(ChunkedResponseSink.KEY, outlet).build());
        try (var node = new FakeNode()) {
            var unaryHandler = new UnaryHandler<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>(
                    LeaseTimeToLiveRequest.parser(),
                    1000,
                    node,
                    RequestInterceptor.NONE,
                    (_, _, asked) -> asked.done(answer));
            var listener = call.ask(unaryHandler, LeaseTimeToLiveRequest.getDefaultInstance());
            listener.onHalfClose();
            assertThat(outlet.unsent).hasValue(bytes);
            listener.onComplete();
            assertThat(outlet.unsent).hasValue(0);
        }
    }

    @Test
    void everyAnswerCountsAsMuchAsGrpcTakesForIt() {
        assertCounted(LeaseTimeToLiveResponse.getDefaultInstance(), 4096);
        var large = LeaseTimeToLiveResponse.newBuilder()
                .addKeys(ByteString.copyFrom(new byte[100_000]))
                .build();
        assertCounted(large, large.getSerializedSize());
    }

    /// Once parsed, it could take many times the memory that is counted for it.
    @Test
    void aRequestIsNotParsedWhileItsCallWaits() throws Exception {
        var outlet = new Account();
        outlet.crowded = true;
        var call = new FakeCall<LeaseTimeToLiveResponse>(
                Attributes.newBuilder().set(ChunkedResponseSink.KEY, outlet).build());
        try (var node = new FakeNode()) {
            var unaryHandler = new UnaryHandler<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>(
                    LeaseTimeToLiveRequest.parser(), 1000, node, RequestInterceptor.NONE, (_, _, _) -> {
                        throw new AssertionError("that was no request");
                    });
            var listener = unaryHandler.startCall(call, new Metadata());
            listener.onMessage(new ByteArrayInputStream(new byte[] {-1, -1, -1}));
            listener.onHalfClose();
            assertThat(outlet.waiting).hasSize(1);
            assertThat(outlet.waiting.getFirst().bytes()).isEqualTo(3);
            outlet.waiting.getFirst().begin();
            assertThat(call.code()).isEqualTo(Status.Code.INTERNAL);
        }
    }
}
