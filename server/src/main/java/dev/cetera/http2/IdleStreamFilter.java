package dev.cetera.http2;

import static io.netty.handler.codec.http2.Http2CodecUtil.FRAME_HEADER_LENGTH;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2FrameTypes;

/// Makes Netty ignore RST_STREAM and WINDOW_UPDATE on a stream that was never opened, as etcd does. gRPC's C core sends
/// the former for a call that is cancelled before its headers are sent. Netty treats it as a connection error, which
/// fails all other calls, and does so before any listener sees the frame. This filter therefore precedes the decoder
/// and changes the frame's type to an unassigned one, which receivers must discard (RFC 9113, section 4.1).
///
/// Expects the client's bytes from the connection preface on. Confined to the connection's event loop.
public final class IdleStreamFilter extends ChannelInboundHandlerAdapter {
    private static final int TYPE_OFFSET = 3;
    private static final int STREAM_OFFSET = 5;
    private static final int UNASSIGNED_TYPE = 0xef;

    /// The start of a frame header that continues in the next read. It is held back because its type may change.
    private final ByteBuf partialHeader =
            Unpooled.wrappedBuffer(new byte[FRAME_HEADER_LENGTH]).clear();

    private int bytesToNextHeader = Http2CodecUtil.connectionPrefaceBuf().readableBytes();
    private int highestOpenedStreamId;

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (!(message instanceof ByteBuf in)) {
            ctx.fireChannelRead(message);
            return;
        }
        if (partialHeader.isReadable()) {
            partialHeader.writeBytes(in, Math.min(partialHeader.writableBytes(), in.readableBytes()));
            if (partialHeader.isWritable()) {
                in.release();
                return;
            }
            inspect(partialHeader, 0);
            ctx.fireChannelRead(ctx.alloc().buffer(FRAME_HEADER_LENGTH).writeBytes(partialHeader));
            partialHeader.clear();
        }
        int offset = in.readerIndex();
        int end = in.writerIndex();
        while (end - offset - bytesToNextHeader >= FRAME_HEADER_LENGTH) {
            offset += bytesToNextHeader;
            inspect(in, offset);
            offset += FRAME_HEADER_LENGTH;
        }
        int payloadBytes = Math.min(bytesToNextHeader, end - offset);
        bytesToNextHeader -= payloadBytes;
        offset += payloadBytes;
        partialHeader.writeBytes(in, offset, end - offset);
        ctx.fireChannelRead(in.writerIndex(offset));
    }

    private void inspect(ByteBuf bytes, int headerOffset) {
        bytesToNextHeader = bytes.getUnsignedMedium(headerOffset);
        byte type = bytes.getByte(headerOffset + TYPE_OFFSET);
        int stream = bytes.getInt(headerOffset + STREAM_OFFSET) & Integer.MAX_VALUE;
        if (type == Http2FrameTypes.HEADERS) {
            highestOpenedStreamId = Math.max(highestOpenedStreamId, stream);
        } else if ((type == Http2FrameTypes.RST_STREAM || type == Http2FrameTypes.WINDOW_UPDATE) && isIdle(stream)) {
            bytes.setByte(headerOffset + TYPE_OFFSET, UNASSIGNED_TYPE);
        }
    }

    /// Returns whether a stream was never opened. Even-numbered IDs belong to the server, which opens no streams.
    private boolean isIdle(int stream) {
        return stream > highestOpenedStreamId || (stream != 0 && stream % 2 == 0);
    }
}
