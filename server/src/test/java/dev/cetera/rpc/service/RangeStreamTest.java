package dev.cetera.rpc.service;

import static dev.cetera.rpc.GrpcRequests.rangeRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.common.collect.ImmutableList;
import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.RangeStreamResponse;
import dev.cetera.http.LazyValues;
import dev.cetera.listener.TestServer;
import dev.cetera.node.FakeNode;
import dev.cetera.rpc.RequestParser;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.RequestInterceptor;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RangeStreamTest {
    private static final ByteString ZERO_KEY = ByteString.copyFrom(new byte[1]);
    private static final RangeRequest ALL_KEYS_REQUEST = rangeRequest(ZERO_KEY, ZERO_KEY);

    private TestServer server;

    @BeforeEach
    void start() throws Exception {
        server = new TestServer();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private List<RangeStreamResponse> chunks(RangeRequest request) {
        return ImmutableList.copyOf(KVGrpc.newBlockingStub(server.channel()).rangeStream(request));
    }

    private static RangeResponse merged(List<RangeStreamResponse> chunks) {
        var builder = RangeResponse.newBuilder();
        chunks.forEach(chunk -> builder.mergeFrom(chunk.getRangeResponse()));
        return builder.build();
    }

    @Test
    void mergedChunksEqualTheRangeResponse() {
        server.node.streamedRange = new LazyValues(9_000, 1_000);
        var chunks = chunks(ALL_KEYS_REQUEST);
        server.node.streamedRange = new LazyValues(9_000, 1_000);
        var unaryResponse = KVGrpc.newBlockingStub(server.channel())
                .withMaxInboundMessageSize(Integer.MAX_VALUE)
                .range(ALL_KEYS_REQUEST);
        assertThat(merged(chunks)).isEqualTo(unaryResponse);
        assertThat(chunks).hasSizeBetween(30, 60);
    }

    @Test
    void onlyTheLastChunkHasHeaderAndCount() {
        server.node.streamedRange = new LazyValues(900, 1_000);
        var chunks = chunks(ALL_KEYS_REQUEST);
        assertThat(chunks.subList(0, chunks.size() - 1)).isNotEmpty().allSatisfy(chunk -> {
            assertThat(chunk.getRangeResponse().hasHeader()).isFalse();
            assertThat(chunk.getRangeResponse().getCount()).isZero();
            assertThat(chunk.getRangeResponse().getKvsList()).isNotEmpty();
        });
        assertThat(chunks.getLast().getRangeResponse().getCount()).isEqualTo(900);
        assertThat(chunks.getLast().getRangeResponse().hasHeader()).isTrue();
    }

    @Test
    void smallResponseIsOneChunk() {
        var unaryResponse = KVGrpc.newBlockingStub(server.channel()).range(ALL_KEYS_REQUEST);
        var chunks = chunks(ALL_KEYS_REQUEST);
        assertThat(chunks).hasSize(1);
        assertThat(chunks.getFirst().getRangeResponse()).isEqualTo(unaryResponse);
    }

    @Test
    void readAheadIsBoundedForAStalledClient() throws Exception {
        var values = new LazyValues(90_000, 1_000);
        server.node.streamedRange = values;
        ClientCall<RangeRequest, RangeStreamResponse> call =
                server.channel().newCall(KVGrpc.getRangeStreamMethod(), CallOptions.DEFAULT);
        call.start(new ClientCall.Listener<>() {}, new Metadata());
        call.sendMessage(ALL_KEYS_REQUEST);
        call.halfClose();
        // The puts share the connection, so all chunks sent earlier have arrived when they return.
        for (int i = 0; i < 20; i++) {
            var put = PutRequest.newBuilder().setKey(ZERO_KEY).build();
            assertThat(KVGrpc.newBlockingStub(server.channel()).put(put).hasHeader())
                    .isTrue();
        }
        assertThat(values.producedBytes.get()).isLessThan(8_000_000);
        call.cancel("not wanted any more", null);
        assertThat(values.closed.get(10, TimeUnit.SECONDS)).isNull();
    }

    /// A call whose client is ready again while a message is still being sent.
    private static final class AlwaysReadyCall extends ServerCall<InputStream, RangeStream.Chunk> {
        final List<Boolean> reentrantSends = new ArrayList<>();
        final CompletableFuture<Status> closeStatus = new CompletableFuture<>();
        private ServerCall.Listener<InputStream> listener = new ServerCall.Listener<>() {};
        private boolean sending;

        void start(RangeStream stream) {
            listener = stream.startCall(this, new Metadata());
            listener.onMessage(new ByteArrayInputStream(ALL_KEYS_REQUEST.toByteArray()));
            listener.onHalfClose();
        }

        @Override
        public void request(int count) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(RangeStream.Chunk message) {
            reentrantSends.add(sending);
            sending = true;
            listener.onReady();
            sending = false;
        }

        @Override
        public void close(Status status, Metadata trailers) {
            closeStatus.complete(status);
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<InputStream, RangeStream.Chunk> getMethodDescriptor() {
            return KVGrpc.getRangeStreamMethod().toBuilder(RequestParser.MARSHALLER, RangeStream.Chunk.MARSHALLER)
                    .build();
        }
    }

    @Test
    void chunkSendsNeverOverlap() throws Exception {
        try (var node = new FakeNode()) {
            node.streamedRange = new LazyValues(9_000, 1_000);
            var limits = new RpcLimits(128, 1 << 20);
            var call = new AlwaysReadyCall();
            call.start(new RangeStream(
                    node, limits, new KvService(node, limits, RequestInterceptor.NONE), RequestInterceptor.NONE));
            assertThat(call.closeStatus.get(10, TimeUnit.SECONDS).isOk()).isTrue();
            assertThat(call.reentrantSends).hasSizeBetween(30, 60).doesNotContain(true);
        }
    }

    @Test
    void customSortAndRevisionFiltersAreRejected() {
        assertThat(errorText(ALL_KEYS_REQUEST.toBuilder().setSortOrder(RangeRequest.SortOrder.DESCEND)))
                .isEqualTo("UNIMPLEMENTED: RangeStream does not support custom sort orders");
        assertThat(errorText(ALL_KEYS_REQUEST.toBuilder()
                        .setSortOrder(RangeRequest.SortOrder.ASCEND)
                        .setSortTarget(RangeRequest.SortTarget.MOD)))
                .isEqualTo("UNIMPLEMENTED: RangeStream does not support custom sort orders");
        for (int filter : IntStream.range(0, 4).toArray()) {
            assertThat(errorText(filtered(filter)))
                    .isEqualTo("UNIMPLEMENTED: RangeStream does not support revision filters");
        }
        assertThat(errorText(RangeRequest.newBuilder())).isEqualTo("INVALID_ARGUMENT: etcdserver: key is not provided");
        assertThat(chunks(ALL_KEYS_REQUEST.toBuilder()
                        .setSortOrder(RangeRequest.SortOrder.ASCEND)
                        .setSortTarget(RangeRequest.SortTarget.KEY)
                        .build()))
                .isNotEmpty();
    }

    private static RangeRequest.Builder filtered(int filter) {
        var request = ALL_KEYS_REQUEST.toBuilder();
        return switch (filter) {
            case 0 -> request.setMinModRevision(1);
            case 1 -> request.setMaxModRevision(1);
            case 2 -> request.setMinCreateRevision(1);
            default -> request.setMaxCreateRevision(1);
        };
    }

    private String errorText(RangeRequest.Builder request) {
        Status status = catchThrowableOfType(StatusRuntimeException.class, () -> chunks(request.build()))
                .getStatus();
        return status.getCode() + ": " + status.getDescription();
    }
}
