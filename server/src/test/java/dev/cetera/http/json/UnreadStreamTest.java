package dev.cetera.http.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.apply.ResponseMemoryBudget;
import dev.cetera.rpc.InProcessChannel;
import io.grpc.HandlerRegistry;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// The memory that a watch holds while its client does not read. Everything runs on the test's thread.
final class UnreadStreamTest {
    private static final int MESSAGE_BYTES = 300_000;
    private static final int MESSAGE_COUNT = 3;
    private static final String WATCH = "{\"create_request\":{\"key\":\"YQ==\"}}";

    /// Sends a fixed number of messages on each watch stream.
    private static final class FakeWatchService extends HandlerRegistry {
        private final WatchResponse message;
        boolean cancelled;

        FakeWatchService(WatchResponse message) {
            this.message = message;
        }

        @Override
        public ServerMethodDefinition<?, ?> lookupMethod(String method, @Nullable String authority) {
            return ServerMethodDefinition.create(WatchGrpc.getWatchMethod(), (call, _) -> begin(call));
        }

        private ServerCall.Listener<WatchRequest> begin(ServerCall<WatchRequest, WatchResponse> call) {
            for (int i = 0; i < MESSAGE_COUNT; i++) {
                call.sendMessage(message);
            }
            return new ServerCall.Listener<>() {
                @Override
                public void onCancel() {
                    cancelled = true;
                }
            };
        }
    }

    private final FakeWatchService service = new FakeWatchService(WatchResponse.newBuilder()
            .setCancelReason("x".repeat(MESSAGE_BYTES))
            .build());

    private static EmbeddedChannel connect(HandlerRegistry services, ResponseMemoryBudget budget) {
        var inProcessChannel = new InProcessChannel();
        inProcessChannel.serve(services);
        var channel = new EmbeddedChannel(new Gateway(inProcessChannel, 1 << 20, 60_000, budget).newHandler());
        channel.freezeTime();
        return channel;
    }

    private static void watch(EmbeddedChannel channel) {
        post(channel, WATCH);
    }

    private static void post(EmbeddedChannel channel, String text) {
        var body = Unpooled.copiedBuffer(text, StandardCharsets.US_ASCII);
        channel.writeInbound(new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, "/v3beta/watch", body));
    }

    /// Sets whether the connection is writable.
    private static void setWritable(EmbeddedChannel channel, boolean writable) {
        channel.unsafe().outboundBuffer().setUserDefinedWritability(1, writable);
        channel.runPendingTasks();
    }

    private static void advanceMinutes(EmbeddedChannel channel, int minutes) {
        channel.advanceTimeBy(minutes, TimeUnit.MINUTES);
        channel.runScheduledPendingTasks();
        channel.runPendingTasks();
    }

    private static List<String> chunks(EmbeddedChannel channel) {
        return channel.outboundMessages().stream()
                .filter(HttpContent.class::isInstance)
                .map(part -> ((HttpContent) part).content().toString(StandardCharsets.US_ASCII))
                .toList();
    }

    @Test
    void stalledReaderGetsOneMessage() {
        var channel = connect(service, new ResponseMemoryBudget(0));
        setWritable(channel, false);
        watch(channel);
        assertThat(chunks(channel).size()).isOne();
        channel.finishAndReleaseAll();
    }

    @Test
    void oversizedMessageCancelsAStartedStream() {
        var channel = connect(service, new ResponseMemoryBudget(Long.MAX_VALUE));
        post(channel, WATCH + " ".repeat(16 << 20));
        assertThat(service.cancelled).isTrue();
        assertThat(String.join("", chunks(channel))).contains("received message larger than max");
        channel.finishAndReleaseAll();
    }

    @Test
    void idleWatchHoldsNoMemoryAndDoesNotTimeOut() {
        var budget = new ResponseMemoryBudget(Long.MAX_VALUE);
        var channel = connect(service, budget);
        setWritable(channel, false);
        watch(channel);
        setWritable(channel, true);
        assertThat(chunks(channel).size()).isEqualTo(MESSAGE_COUNT);
        assertThat(budget.reservedBytes()).isZero();
        advanceMinutes(channel, 60);
        assertThat(channel.isOpen()).isTrue();
        channel.finishAndReleaseAll();
    }

    /// Returns a WebSocket client's ping frame, with a mask of zero.
    private static ByteBuf ping(int payload) {
        return Unpooled.wrappedBuffer(new byte[] {(byte) 0x89, (byte) 0x81, 0, 0, 0, 0, (byte) payload});
    }

    @Test
    void stalledReaderGetsAPongOnlyForItsLastPing() {
        var channel = connect(service, new ResponseMemoryBudget(Long.MAX_VALUE));
        channel.pipeline().addFirst(new HttpServerCodec());
        var upgrade = """
                GET /v3beta/watch HTTP/1.1
                Host: localhost
                Connection: Upgrade
                Upgrade: websocket
                Sec-WebSocket-Version: 13
                Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==

                """.replace("\n", "\r\n");
        channel.writeInbound(Unpooled.copiedBuffer(upgrade, StandardCharsets.US_ASCII));
        channel.releaseOutbound();
        setWritable(channel, false);
        for (int i = 1; i <= 100; i++) {
            channel.writeInbound(ping(i));
        }
        assertThat(channel.outboundMessages()).isEmpty();
        setWritable(channel, true);
        assertThat(channel.outboundMessages())
                .containsExactly(Unpooled.wrappedBuffer(new byte[] {(byte) 0x8a, 1, 100}));
        channel.finishAndReleaseAll();
    }

    @Test
    void aMessageThatCannotBeWrittenEndsTheConnection() {
        var field = UnknownFieldSet.Field.newBuilder()
                .addLengthDelimited(ByteString.EMPTY)
                .build();
        var unknown = UnknownFieldSet.newBuilder().addField(1000, field).build();
        var message = WatchResponse.newBuilder().setUnknownFields(unknown).build();
        var channel = connect(new FakeWatchService(message), new ResponseMemoryBudget(0));
        assertThatThrownBy(() -> watch(channel)).isInstanceOf(UncheckedIOException.class);
        assertThat(channel.isOpen()).isFalse();
    }
}
