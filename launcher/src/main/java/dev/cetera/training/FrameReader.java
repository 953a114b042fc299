package dev.cetera.training;

import static io.netty.handler.codec.http2.Http2CodecUtil.FRAME_HEADER_LENGTH;
import static io.netty.handler.codec.http2.Http2CodecUtil.writeFrameHeader;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/// The receiving side of a [Connection]. Like grpc-go, it follows received data with a window update and a ping, by
/// which that library estimates the bandwidth.
///
/// Confined to the connection's event loop, except for [#expect] and [#window].
final class FrameReader extends ByteToMessageDecoder {
    /// The connection's send window, in bytes.
    final Semaphore window = new Semaphore(Http2CodecUtil.DEFAULT_WINDOW_SIZE);

    private final Map<Integer, Call> calls = new ConcurrentHashMap<>();
    private int unacknowledgedBytes;
    private boolean pingInFlight;
    private volatile boolean closed;

    /// One call's response.
    ///
    /// @param firstData the first DATA frame, which is empty if the call ended without one
    record Call(int stream, CompletableFuture<byte[]> firstData) {}

    Call expect(int stream) throws IOException {
        var call = new Call(stream, new CompletableFuture<>());
        calls.put(stream, call);
        if (closed) {
            throw closedError();
        }
        return call;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        while (in.readableBytes() >= FRAME_HEADER_LENGTH
                && in.readableBytes() >= FRAME_HEADER_LENGTH + in.getUnsignedMedium(in.readerIndex())) {
            int length = in.readUnsignedMedium();
            byte type = in.readByte();
            var flags = new Http2Flags(in.readUnsignedByte());
            int stream = in.readInt();
            onFrame(ctx, type, flags, stream, ByteBufUtil.getBytes(in, in.readerIndex(), length));
            in.skipBytes(length);
        }
    }

    private void onFrame(ChannelHandlerContext ctx, byte type, Http2Flags flags, int stream, byte[] payload) {
        switch (type) {
            case Http2FrameTypes.DATA -> {
                unacknowledgedBytes += payload.length;
                complete(stream, payload);
            }
            case Http2FrameTypes.HEADERS -> {
                if (flags.endOfStream()) {
                    complete(stream, new byte[0]);
                }
            }
            case Http2FrameTypes.RST_STREAM -> complete(stream, new byte[0]);
            case Http2FrameTypes.WINDOW_UPDATE -> {
                if (stream == 0) {
                    window.release(ByteBuffer.wrap(payload).getInt());
                }
            }
            case Http2FrameTypes.SETTINGS -> {
                if (!flags.ack()) {
                    var frame = ctx.alloc().ioBuffer();
                    writeFrameHeader(frame, 0, type, new Http2Flags().ack(true), 0);
                    var _ = ctx.writeAndFlush(frame);
                }
            }
            case Http2FrameTypes.PING -> pingInFlight = false;
            default -> {}
        }
    }

    private void complete(int stream, byte[] data) {
        var call = calls.remove(stream);
        if (call != null) {
            call.firstData().complete(data);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) throws Exception {
        if (unacknowledgedBytes > 0 && !pingInFlight) {
            var frames = ctx.alloc().ioBuffer();
            writeFrameHeader(frames, Integer.BYTES, Http2FrameTypes.WINDOW_UPDATE, new Http2Flags(), 0);
            frames.writeInt(unacknowledgedBytes);
            writeFrameHeader(frames, Long.BYTES, Http2FrameTypes.PING, new Http2Flags(), 0);
            var _ = ctx.writeAndFlush(frames.writeLong(0));
            unacknowledgedBytes = 0;
            pingInFlight = true;
        }
        super.channelReadComplete(ctx);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        var _ = ctx.close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) throws Exception {
        super.channelInactive(ctx);
        closed = true;
        calls.values().forEach(call -> call.firstData().completeExceptionally(closedError()));
    }

    private static IOException closedError() {
        return new IOException("the member closed the connection");
    }
}
