package dev.cetera.client.transport;

import dev.cetera.client.call.MessageSpool;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Connection;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// Diverts the large messages of a connection to a [MessageSpool], below gRPC's deframer. Confined to the event loop.
///
/// Flow control stays exact: gRPC returns the window for a message's prefix and placeholder, and this class returns the
/// rest at once.
final class SpoolingFrameListener extends Http2FrameListenerDecorator {
    /// The compressed flag and the length.
    private static final int PREFIX_BYTES = 5;

    private final Http2Connection connection;
    private final Http2Connection.PropertyKey positionKey;
    private final MessageSpool spool;

    /// The position within the messages of one stream.
    private static final class Position {
        /// The bytes so far of the next message's prefix, most significant first.
        long prefix;

        int prefixBytes;
        int remainingBytes;
        MessageSpool.@Nullable Message spooled;
    }

    private SpoolingFrameListener(Http2ConnectionHandler handler, MessageSpool spool) {
        super(handler.decoder().frameListener());
        this.connection = handler.connection();
        this.positionKey = connection.newKey();
        this.spool = spool;
    }

    /// Installs the listener once gRPC has set up HTTP/2 on a new channel, which is before the first response.
    static void install(Channel channel, MessageSpool spool) {
        channel.pipeline().addFirst(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext ctx, Object message) {
                var handler = ctx.pipeline().get(Http2ConnectionHandler.class);
                if (handler != null) {
                    var listener = new SpoolingFrameListener(handler, spool);
                    listener.discardOnClose();
                    handler.decoder().frameListener(listener);
                    ctx.pipeline().remove(this);
                }
                ctx.fireChannelRead(message);
            }
        });
    }

    private void discardOnClose() {
        connection.addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamClosed(Http2Stream stream) {
                Position position = stream.removeProperty(positionKey);
                if (position != null && position.spooled != null) {
                    position.spooled.discard();
                }
            }
        });
    }

    @Override
    public int onDataRead(ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
            throws Http2Exception {
        var stream = connection.stream(streamId);
        Position position = stream.getProperty(positionKey);
        if (position == null) {
            position = new Position();
            stream.setProperty(positionKey, position);
        }
        if (position.spooled == null && data.readableBytes() <= position.remainingBytes) {
            position.remainingBytes -= data.readableBytes();
            return super.onDataRead(ctx, streamId, data, padding, endOfStream);
        }
        if (isOneOrdinaryMessage(position, data)) {
            return super.onDataRead(ctx, streamId, data, padding, endOfStream);
        }
        var forwarded = Unpooled.buffer(position.spooled == null ? data.readableBytes() + PREFIX_BYTES : 0);
        try {
            int consumedBytes = 0;
            while (data.isReadable()) {
                consumedBytes += readPart(position, data, forwarded);
            }
            // gRPC's deframer fails on an empty buffer that is followed by more data.
            boolean shouldForward = forwarded.isReadable() || endOfStream;
            return consumedBytes
                    + (shouldForward ? super.onDataRead(ctx, streamId, forwarded, padding, endOfStream) : padding);
        } catch (IOException e) {
            // gRPC ends the call with the status that it finds among the causes.
            var status = Status.RESOURCE_EXHAUSTED
                    .withDescription("cannot spool a response: " + e.getMessage())
                    .withCause(e);
            throw Http2Exception.streamError(streamId, Http2Error.CANCEL, status.asException(), "cannot spool");
        } finally {
            forwarded.release();
        }
    }

    /// Returns whether the frame is exactly one message, which is too small to be worth spooling.
    private static boolean isOneOrdinaryMessage(Position position, ByteBuf data) {
        return position.prefixBytes == 0
                && position.remainingBytes == 0
                && data.readableBytes() >= PREFIX_BYTES
                && data.getInt(data.readerIndex() + 1) == data.readableBytes() - PREFIX_BYTES;
    }

    /// Moves one byte of a prefix, or bytes of one message, to gRPC's buffer or the spool. Returns how many of them
    /// gRPC will not account for.
    private int readPart(Position position, ByteBuf data, ByteBuf forwarded) throws IOException {
        if (position.remainingBytes == 0) {
            position.prefix = position.prefix << Byte.SIZE | data.readUnsignedByte();
            if (++position.prefixBytes == PREFIX_BYTES) {
                beginMessage(position, forwarded);
            }
            return 0;
        }
        int length = Math.min(position.remainingBytes, data.readableBytes());
        int consumedBytes = Math.min(length, Math.max(0, position.remainingBytes - MessageSpool.PLACEHOLDER_BYTES));
        position.remainingBytes -= length;
        var spooled = position.spooled;
        if (spooled == null) {
            forwarded.writeBytes(data, length);
            return 0;
        }
        for (ByteBuffer bytes : data.readSlice(length).nioBuffers()) {
            spooled.write(bytes);
        }
        if (position.remainingBytes == 0) {
            forwarded.writeByte(0).writeInt(MessageSpool.PLACEHOLDER_BYTES).writeBytes(spooled.finish());
            position.spooled = null;
        }
        return consumedBytes;
    }

    private void beginMessage(Position position, ByteBuf forwarded) throws IOException {
        int flags = (int) (position.prefix >>> Integer.SIZE);
        int length = (int) position.prefix;
        position.prefix = 0;
        position.prefixBytes = 0;
        position.remainingBytes = Math.max(0, length); // gRPC rejects a negative length
        position.spooled = flags == 0 && length > MessageSpool.PLACEHOLDER_BYTES ? spool.open(length) : null;
        if (position.spooled == null) {
            forwarded.writeByte(flags).writeInt(length);
        }
    }
}
