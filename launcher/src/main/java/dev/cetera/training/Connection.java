package dev.cetera.training;

import static io.netty.handler.codec.http2.Http2CodecUtil.writeFrameHeader;

import com.google.protobuf.Message;
import dev.cetera.net.EventLoops;
import dev.cetera.training.FrameReader.Call;
import io.grpc.MethodDescriptor;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import io.netty.handler.ssl.SslContext;
import io.netty.util.AsciiString;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// A gRPC connection that sends the frames and headers of etcd's Go client. It does not use grpc-java, whose client
/// would take as long to compile as the server, and would change the profiles of the classes that both use.
///
/// Confined to one thread.
final class Connection implements AutoCloseable {
    /// The length of the prefix of a gRPC message: a compression flag and the length.
    static final int PREFIX_BYTES = 5;

    private static final long TIMEOUT_SECONDS = 30;
    private static final int STREAM_WINDOW_BYTES = 16 << 20;
    private static final int HEADER_TABLE_ENTRIES = 64;

    private static final Http2Headers COMMON_HEADERS = new DefaultHttp2Headers()
            .method(AsciiString.of("POST"))
            .scheme(AsciiString.of("http"))
            .authority(AsciiString.of("127.0.0.1:2379"))
            .add(AsciiString.of("content-type"), AsciiString.of("application/grpc"))
            .add(AsciiString.of("user-agent"), AsciiString.of("grpc-go/1.79.3"))
            .add(AsciiString.of("te"), AsciiString.of("trailers"))
            .add(AsciiString.of("client-api-version"), AsciiString.of("3.7"));
    private static final AsciiString TIMEOUT = AsciiString.of("grpc-timeout");

    private final Channel channel;
    private final FrameReader reader;
    /// Like Go's, it uses the Huffman code for strings of any length.
    private final Http2HeadersEncoder encoder =
            new DefaultHttp2HeadersEncoder(Http2HeadersEncoder.NEVER_SENSITIVE, true, HEADER_TABLE_ENTRIES, 0);

    private final ByteBuf headerBlock = Unpooled.buffer();
    private final ByteBuf unsent = Unpooled.buffer();
    private int nextStream = 1;

    private Connection(Channel channel, FrameReader reader) {
        this.channel = channel;
        this.reader = reader;
        unsent.writeBytes(Http2CodecUtil.connectionPrefaceBuf());
        writeFrameHeader(unsent, Http2CodecUtil.SETTING_ENTRY_LENGTH, Http2FrameTypes.SETTINGS, new Http2Flags(), 0);
        unsent.writeChar(Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE).writeInt(STREAM_WINDOW_BYTES);
        flush();
    }

    /// Opens a TCP connection, with TLS unless `tls` is null.
    static Connection open(EventLoops loops, SocketAddress address, @Nullable SslContext tls)
            throws IOException, InterruptedException {
        var reader = new FrameReader();
        var connectFuture = new Bootstrap()
                .group(loops.peerLoops())
                .channel(loops.outgoingChannelType())
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        if (tls != null) {
                            var handler = tls.newHandler(channel.alloc(), "127.0.0.1", 0);
                            handler.setHandshakeTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
                            channel.pipeline().addLast(handler);
                        }
                        channel.pipeline().addLast(reader);
                    }
                })
                .connect(address);
        var _ = await(connectFuture);
        return new Connection(connectFuture.channel(), reader);
    }

    static <T> T await(Future<T> result) throws IOException, InterruptedException {
        try {
            return result.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        } catch (TimeoutException _) {
            throw timedOut();
        }
    }

    private static IOException timedOut() {
        return new IOException("no response within " + TIMEOUT_SECONDS + " s");
    }

    /// Starts a call, which [#flush] sends. A streaming call stays open for [#send].
    <Q extends Message> Call start(MethodDescriptor<Q, ?> method, Q request) throws IOException, InterruptedException {
        var call = reader.expect(nextStream);
        nextStream += 2;
        boolean unary = method.getType() == MethodDescriptor.MethodType.UNARY;
        var headers = new DefaultHttp2Headers(false)
                .add(COMMON_HEADERS)
                .path(AsciiString.of("/" + method.getFullMethodName()));
        if (!unary) {
            headers.add("hasleader", "true");
        } else if (call.stream() % 3 != 0) {
            // Each timeout is a new value, so that the header table evicts entries.
            headers.add(TIMEOUT, (TimeUnit.SECONDS.toMicros(TIMEOUT_SECONDS) - call.stream()) + "u");
        }
        try {
            encoder.encodeHeaders(call.stream(), headers, headerBlock.clear());
        } catch (Http2Exception e) {
            throw new IOException(e);
        }
        writeFrameHeader(
                unsent,
                headerBlock.readableBytes(),
                Http2FrameTypes.HEADERS,
                new Http2Flags().endOfHeaders(true),
                call.stream());
        unsent.writeBytes(headerBlock);
        writeMessage(call, request, unary);
        return call;
    }

    /// Adds a message to a streaming call.
    void send(Call call, Message request) throws IOException, InterruptedException {
        writeMessage(call, request, false);
    }

    /// Writes a message that fits into one frame.
    private void writeMessage(Call call, Message request, boolean last) throws IOException, InterruptedException {
        var bytes = request.toByteArray();
        int length = PREFIX_BYTES + bytes.length;
        if (!reader.window.tryAcquire(length)) {
            flush();
            if (!reader.window.tryAcquire(length, TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw timedOut();
            }
        }
        writeFrameHeader(unsent, length, Http2FrameTypes.DATA, new Http2Flags().endOfStream(last), call.stream());
        unsent.writeByte(0).writeInt(bytes.length).writeBytes(bytes);
    }

    void cancel(Call call) {
        writeFrameHeader(unsent, Integer.BYTES, Http2FrameTypes.RST_STREAM, new Http2Flags(), call.stream());
        unsent.writeInt((int) Http2Error.CANCEL.code());
    }

    void flush() {
        if (unsent.isReadable()) {
            var _ = channel.writeAndFlush(
                    channel.alloc().ioBuffer(unsent.readableBytes()).writeBytes(unsent));
            unsent.clear();
        }
    }

    @Override
    public void close() {
        var _ = channel.close();
    }
}
