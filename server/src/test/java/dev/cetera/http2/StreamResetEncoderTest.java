package dev.cetera.http2;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import org.junit.jupiter.api.Test;

final class StreamResetEncoderTest {
    /// grpc-java counts each failed write as a stream reset, and closes the connection after a few thousand.
    @Test
    void queuedWritesOfAClosedStreamSendNoReset() throws Exception {
        var handler = new Http2ConnectionHandlerBuilder()
                .server(true)
                .frameListener(new Http2FrameAdapter())
                .build();
        var channel = new EmbeddedChannel(handler);
        StreamResetEncoder.install(handler, Long.MAX_VALUE);
        handler.encoder().flowController().initialWindowSize(0);
        var stream = handler.connection().remote().createStream(1, false);
        var ctx = channel.pipeline().context(handler);
        var writeFuture =
                handler.encoder().writeData(ctx, 1, Unpooled.wrappedBuffer(new byte[10]), 0, false, ctx.newPromise());
        channel.flushOutbound();
        channel.releaseOutbound(); // the settings
        assertThat(writeFuture.isDone()).isFalse();
        stream.close();
        assertThat(writeFuture.isDone()).isTrue();
        assertThat(channel.outboundMessages()).isEmpty();
    }
}
