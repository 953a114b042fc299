package dev.cetera.http2;

import static io.netty.handler.codec.http.HttpVersion.HTTP_1_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.heap.HeapShare;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.UnsentAccount;
import dev.cetera.memory.UnsentBudget;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.util.ReferenceCountUtil;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;

final class HttpStreamChannelTest {
    /// Replaces the socket, and never completes a write.
    private static final class StuckSocket extends ChannelOutboundHandlerAdapter {
        @Override
        public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
            ReferenceCountUtil.release(message);
        }
    }

    /// The response no longer counts against a budget after the close, so its memory must be freed.
    @Test
    void closeReleasesQueuedDataEvenIfTheResetIsNeverSent() throws Exception {
        var handler = new Http2ConnectionHandlerBuilder()
                .server(true)
                .frameListener(new Http2FrameAdapter())
                .build();
        var channel = new EmbeddedChannel(new StuckSocket(), handler);
        StreamResetEncoder.install(handler, Long.MAX_VALUE);
        handler.encoder().flowController().initialWindowSize(0);
        var _ = handler.connection().remote().createStream(1, false);
        var session = SSLContext.getDefault().createSSLEngine().getSession();
        var budget = new UnsentBudget(
                1 << 20,
                HeapShare.fixed(1 << 20),
                HeapShare.fixed(0),
                ClientMemory.ofHeap().unsentRefusals());
        var streamChannel = new HttpStreamChannel(
                channel.pipeline().context(handler),
                handler,
                1,
                session,
                new UnsentAccount(budget, (task, _) -> task.run(), () -> {}),
                List.of());
        var _ = channel.eventLoop().register(streamChannel);
        var body = Unpooled.wrappedBuffer(new byte[10]);
        var _ = streamChannel.writeAndFlush(new DefaultFullHttpResponse(HTTP_1_1, HttpResponseStatus.OK, body));
        assertThat(body.refCnt()).isPositive();
        var _ = streamChannel.close();
        assertThat(body.refCnt()).isZero();
    }
}
