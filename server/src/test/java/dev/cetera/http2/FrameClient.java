package dev.cetera.http2;

import com.google.protobuf.MessageLite;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// A frame-level HTTP/2 client, for sequences that client libraries do not allow. Queued frames are sent in a single
/// write when it starts reading. Confined to the test's thread.
final class FrameClient implements AutoCloseable {
    private static final int TIMEOUT_MILLIS = 30_000;

    /// A received frame. Only a HEADERS frame has `headers`.
    record Frame(byte type, int flags, int stream, byte[] payload, Http2Headers headers) {
        boolean endsStream() {
            return type == Http2FrameTypes.RST_STREAM || (stream != 0 && (flags & Http2Flags.END_STREAM) != 0);
        }
    }

    private final Socket socket;
    private final DataInputStream in;
    private final ByteBuf out = Unpooled.buffer();
    private final DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
    private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder();

    FrameClient(InetSocketAddress server) throws IOException {
        this(server, 0);
    }

    /// @param receiveBufferBytes 0 for the default
    FrameClient(InetSocketAddress server, int receiveBufferBytes) throws IOException {
        socket = new Socket();
        if (receiveBufferBytes > 0) {
            socket.setReceiveBufferSize(receiveBufferBytes);
        }
        socket.connect(server);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        in = new DataInputStream(socket.getInputStream());
        out.writeBytes(Http2CodecUtil.connectionPrefaceBuf());
        sendFrame(Http2FrameTypes.SETTINGS, 0, 0, new byte[0]);
    }

    /// Returns the standard request headers of a call.
    static Http2Headers callHeaders(String method) {
        return new DefaultHttp2Headers(false)
                .method("POST")
                .scheme("http")
                .path("/etcdserverpb." + method)
                .authority("member")
                .add("content-type", "application/grpc")
                .add("te", "trailers");
    }

    /// Returns a message with gRPC's length prefix.
    static byte[] withGrpcPrefix(MessageLite message) {
        return ByteBuffer.allocate(5 + message.getSerializedSize())
                .put((byte) 0)
                .putInt(message.getSerializedSize())
                .put(message.toByteArray())
                .array();
    }

    void sendFrame(byte type, int flags, int stream, byte[] payload) {
        out.writeMedium(payload.length)
                .writeByte(type)
                .writeByte(flags)
                .writeInt(stream)
                .writeBytes(payload);
    }

    /// A frame whose payload is one number.
    void sendFrame(byte type, int stream, int number) {
        sendFrame(type, 0, stream, ByteBuffer.allocate(4).putInt(number).array());
    }

    void sendSetting(char id, int value) throws Http2Exception {
        sendFrame(
                Http2FrameTypes.SETTINGS,
                0,
                0,
                ByteBuffer.allocate(6).putChar(id).putInt(value).array());
        if (id == Http2CodecUtil.SETTINGS_HEADER_TABLE_SIZE) {
            decoder.maxHeaderTableSize(value);
        }
    }

    void sendHeaders(int stream, Http2Headers headers, int flags) throws Http2Exception {
        var block = Unpooled.buffer();
        encoder.encodeHeaders(stream, headers, block);
        sendFrame(Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS | flags, stream, ByteBufUtil.getBytes(block));
    }

    /// Queues a unary call as most clients send it: HEADERS, and one final DATA frame.
    void call(int stream, Http2Headers headers, MessageLite request) throws Http2Exception {
        sendHeaders(stream, headers, 0);
        sendFrame(Http2FrameTypes.DATA, Http2Flags.END_STREAM, stream, withGrpcPrefix(request));
    }

    /// Returns whether the server has reset the connection, without reading from it.
    boolean isReset() {
        sendFrame(Http2FrameTypes.WINDOW_UPDATE, 0, 1);
        try {
            out.readBytes(socket.getOutputStream(), out.readableBytes());
            return false;
        } catch (IOException _) {
            return true;
        }
    }

    Frame readFrame() throws IOException, Http2Exception {
        out.readBytes(socket.getOutputStream(), out.readableBytes());
        int lengthAndType = in.readInt();
        int flags = in.readUnsignedByte();
        int stream = in.readInt();
        var payload = in.readNBytes(lengthAndType >>> 8);
        var headers = (byte) lengthAndType == Http2FrameTypes.HEADERS
                ? decoder.decodeHeaders(stream, Unpooled.wrappedBuffer(payload))
                : new DefaultHttp2Headers();
        return new Frame((byte) lengthAndType, flags, stream, payload, headers);
    }

    /// Reads stream frames until the given number of streams have ended.
    List<Frame> readUntilStreamsEnd(int streams) throws IOException, Http2Exception {
        var frames = new ArrayList<Frame>();
        for (int endedCount = 0; endedCount < streams; ) {
            var frame = readFrame();
            if (frame.stream() != 0) {
                frames.add(frame);
                endedCount += frame.endsStream() ? 1 : 0;
            }
        }
        return frames;
    }

    /// Reads the frames of one stream until it ends, and skips all others.
    List<Frame> readResponse(int stream) throws IOException, Http2Exception {
        var frames = new ArrayList<Frame>();
        while (frames.isEmpty() || !frames.getLast().endsStream()) {
            var frame = readFrame();
            if (frame.stream() == stream) {
                frames.add(frame);
            }
        }
        return frames;
    }

    /// Sends a ping and returns the frames before its ACK. The server has then read all earlier frames.
    List<Frame> readUntilPingAck() throws IOException, Http2Exception {
        sendFrame(Http2FrameTypes.PING, 0, 0, new byte[8]);
        var frames = new ArrayList<Frame>();
        for (var frame = readFrame(); frame.type() != Http2FrameTypes.PING || frame.flags() == 0; frame = readFrame()) {
            frames.add(frame);
        }
        return frames;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
