package dev.cetera.http2;

import static io.netty.handler.codec.http2.Http2FrameTypes.DATA;
import static io.netty.handler.codec.http2.Http2FrameTypes.HEADERS;
import static io.netty.handler.codec.http2.Http2FrameTypes.RST_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.WINDOW_UPDATE;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2CodecUtil;
import org.junit.jupiter.api.Test;

final class IdleStreamFilterTest {
    private static void writeFrame(ByteBuf out, int type, int stream, int length) {
        out.writeMedium(length).writeByte(type).writeByte(0).writeInt(stream).writeZero(length);
    }

    private static ByteBuf frames(int typeOnIdleStreams) {
        var out = Unpooled.buffer().writeBytes(Http2CodecUtil.connectionPrefaceBuf());
        writeFrame(out, WINDOW_UPDATE, 0, 4);
        writeFrame(out, typeOnIdleStreams, 1, 4);
        writeFrame(out, HEADERS, 3, 20);
        writeFrame(out, DATA, 3, 0);
        writeFrame(out, typeOnIdleStreams, 5, 4);
        writeFrame(out, RST_STREAM, 3, 4);
        return out;
    }

    @Test
    void onlyIdleStreamFrameTypesAreRewrittenAtAnyReadSize() {
        for (int readBytes = 1; readBytes <= frames(RST_STREAM).readableBytes(); readBytes++) {
            var channel = new EmbeddedChannel(new IdleStreamFilter());
            for (var in = frames(RST_STREAM); in.isReadable(); ) {
                channel.writeInbound(in.readRetainedSlice(Math.min(readBytes, in.readableBytes())));
            }
            var forwarded = Unpooled.buffer();
            for (ByteBuf part = channel.readInbound(); part != null; part = channel.readInbound()) {
                forwarded.writeBytes(part);
                part.release();
            }
            assertThat(forwarded).as("reads of %d bytes", readBytes).isEqualTo(frames(0xef));
        }
    }
}
