package dev.cetera.listener;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.cetera.listener.EmbeddedFrontEnd.TICK_MILLIS;
import static io.netty.handler.codec.http2.Http2CodecUtil.DEFAULT_WINDOW_SIZE;
import static io.netty.handler.codec.http2.Http2CodecUtil.FRAME_HEADER_LENGTH;

import com.google.protobuf.MessageLite;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// A client's connection to an [EmbeddedFrontEnd]. It exchanges HTTP/2 frames for its [ModelCall]s. Confined to the
/// test's thread.
final class ModelConnection {
    static final long UNLIMITED = 1L << 40;

    /// A library's rules of flow control. Both reopen the connection's window as data arrives, and a stream's window as
    /// the application reads.
    enum Library {
        /// It also widens a stream's window to the message that the application waits for.
        GRPC_GO(DEFAULT_WINDOW_SIZE, 4),
        /// With the window of Cetera's client and gRPC proxy.
        NETTY(4 << 20, 2);

        final int windowBytes;
        final int minUpdateBytes;

        Library(int windowBytes, int updatesPerWindow) {
            this.windowBytes = windowBytes;
            this.minUpdateBytes = windowBytes / updatesPerWindow;
        }
    }

    final Library library;
    final EmbeddedSocket socket = new EmbeddedSocket(this::receive);

    private final ByteBuf inbound = Unpooled.buffer();
    private final ByteBuf outbound = Unpooled.buffer();
    private final DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
    private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder(false);
    private final Map<Integer, ModelCall> calls = new LinkedHashMap<>();
    private long linkBytesPerSecond = UNLIMITED;
    private int nextStreamId = 1;
    private int unreturnedBytes;

    ModelConnection(Library library) {
        this.library = library;
        outbound.writeBytes(Http2CodecUtil.connectionPrefaceBuf());
        var settings = Unpooled.buffer().writeChar(Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE);
        send(Http2FrameTypes.SETTINGS, 0, 0, settings.writeInt(library.windowBytes));
        updateWindow(0, library.windowBytes - DEFAULT_WINDOW_SIZE);
    }

    ModelConnection withLink(long bytesPerSecond) {
        linkBytesPerSecond = bytesPerSecond;
        return this;
    }

    ModelCall put() {
        return call("KV/Put", PutRequest.newBuilder().setKey(copyFromUtf8("k")).build());
    }

    /// Reads a range that the member streams from its store.
    ModelCall list(String method, int count, int valueBytes) {
        var key = copyFromUtf8(Integer.toString(valueBytes));
        return call(
                method, RangeRequest.newBuilder().setKey(key).setLimit(count).build());
    }

    /// Watches a key from the first revision.
    ModelCall watch(String key) {
        var create = WatchCreateRequest.newBuilder().setKey(copyFromUtf8(key)).setStartRevision(2);
        return call(
                "Watch/Watch",
                WatchRequest.newBuilder().setCreateRequest(create).build());
    }

    ModelCall call(String method, MessageLite request) {
        int id = nextStreamId;
        nextStreamId += 2;
        var headers = new DefaultHttp2Headers()
                .method("POST")
                .scheme("http")
                .path("/etcdserverpb." + method)
                .authority("member")
                .add("content-type", "application/grpc")
                .add("te", "trailers");
        var block = Unpooled.buffer();
        try {
            encoder.encodeHeaders(id, headers, block);
        } catch (Http2Exception e) {
            throw new AssertionError(e);
        }
        send(Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, id, block);
        var prefix = Unpooled.buffer().writeByte(0).writeInt(request.getSerializedSize());
        send(Http2FrameTypes.DATA, Http2Flags.END_STREAM, id, prefix.writeBytes(request.toByteArray()));
        var call = new ModelCall(this, id);
        calls.put(id, call);
        return call;
    }

    void updateWindow(int id, int bytes) {
        if (bytes > 0) {
            send(Http2FrameTypes.WINDOW_UPDATE, 0, id, Unpooled.copyInt(bytes));
        }
    }

    void cancel(int id) {
        if (calls.remove(id) != null) {
            send(Http2FrameTypes.RST_STREAM, 0, id, Unpooled.copyInt((int) Http2Error.CANCEL.code()));
        }
    }

    /// Cancels all calls, and reads what the socket still holds.
    void cancelCalls() {
        List.copyOf(calls.keySet()).forEach(this::cancel);
        linkBytesPerSecond = UNLIMITED;
    }

    private void send(byte type, int flags, int id, ByteBuf payload) {
        outbound.writeMedium(payload.readableBytes()).writeByte(type).writeByte(flags);
        outbound.writeInt(id).writeBytes(payload);
    }

    void tick() {
        socket.advanceTimeBy(TICK_MILLIS, TimeUnit.MILLISECONDS);
        socket.allow(linkBytesPerSecond * TICK_MILLIS / 1000);
        calls.values().forEach(ModelCall::tick);
    }

    /// Runs both ends once, and returns whether either had any work.
    boolean run() {
        boolean didWork = socket.runTasks();
        if (!socket.isOpen()) {
            calls.values().forEach(call -> call.onEnd("disconnected"));
        }
        List.copyOf(calls.values()).forEach(ModelCall::read);
        calls.values().removeIf(ModelCall::hasEnded);
        if (!outbound.isReadable() || !socket.isOpen()) {
            return didWork;
        }
        var bytes = Unpooled.copiedBuffer(outbound);
        outbound.clear();
        socket.pipeline().fireChannelRead(bytes).fireChannelReadComplete();
        return true;
    }

    private void receive(ByteBuf bytes) {
        inbound.writeBytes(bytes);
        while (inbound.isReadable(FRAME_HEADER_LENGTH)
                && inbound.isReadable(FRAME_HEADER_LENGTH + inbound.getMedium(inbound.readerIndex()))) {
            int length = inbound.readMedium();
            try {
                onFrame(inbound.readByte(), inbound.readByte(), inbound.readInt(), inbound.readSlice(length));
            } catch (Http2Exception e) {
                throw new AssertionError(e);
            }
        }
        inbound.discardReadBytes();
    }

    private void onFrame(byte type, byte flags, int id, ByteBuf payload) throws Http2Exception {
        var call = calls.get(id);
        if (type == Http2FrameTypes.DATA) {
            unreturnedBytes += payload.readableBytes();
            if (unreturnedBytes >= library.minUpdateBytes) {
                updateWindow(0, unreturnedBytes);
                unreturnedBytes = 0;
            }
            if (call != null) {
                call.onData(payload);
            }
        } else if (type == Http2FrameTypes.HEADERS) {
            var status = decoder.decodeHeaders(id, payload).getInt("grpc-status");
            if (call != null && status != null) {
                call.onEnd(status == 0 ? ModelCall.OK : "status " + status);
            }
        } else if (type == Http2FrameTypes.RST_STREAM && call != null) {
            call.onEnd(ModelCall.RESET);
        } else if (type == Http2FrameTypes.SETTINGS && flags == 0) {
            send(Http2FrameTypes.SETTINGS, Http2Flags.ACK, 0, Unpooled.EMPTY_BUFFER);
        }
    }
}
