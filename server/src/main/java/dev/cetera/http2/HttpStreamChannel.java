package dev.cetera.http2;

import dev.cetera.http.ResponseParts;
import dev.cetera.memory.UnsentAccount;
import dev.cetera.net.TlsState;
import io.netty.buffer.ByteBuf;
import io.netty.channel.AbstractChannel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelMetadata;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.UnsupportedMessageTypeException;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.ReferenceCountUtil;
import java.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.Set;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// Presents one HTTP/2 stream with a plain HTTP request as its own channel. The channel carries Netty's HTTP objects
/// and has the handlers that follow the codec on an HTTP/1.1 connection, so the same code serves both protocols.
/// Backpressure works as on any channel: unread data throttles the sender, and blocked writes make the channel
/// unwritable. Confined to the connection's event loop.
final class HttpStreamChannel extends AbstractChannel {
    private static final ChannelMetadata METADATA = new ChannelMetadata(false, 16);

    /// The connection-specific headers, which HTTP/2 forbids or replaces with pseudo-headers.
    private static final Set<String> CONNECTION_HEADERS =
            Set.of("connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade", "host");

    private final ChannelHandlerContext ctx;
    private final Http2ConnectionHandler connection;
    private final int id;
    private final UnsentAccount unsent;
    private final ChannelConfig config = new DefaultChannelConfig(this);
    private final Queue<Object> inbound = new ArrayDeque<>();
    private boolean readPending;
    private boolean delivering;
    private boolean writing;
    private boolean open = true;

    /// What `unsent` counts for the writes that wait for flow control.
    private long heldBytes;

    /// Creates the channel of one stream.
    ///
    /// @param handlers the handlers that would follow the codec on an HTTP/1.1 connection
    HttpStreamChannel(
            ChannelHandlerContext ctx,
            Http2ConnectionHandler connection,
            int id,
            SSLSession session,
            UnsentAccount unsent,
            List<ChannelHandler> handlers) {
        super(ctx.channel());
        this.ctx = ctx;
        this.connection = connection;
        this.id = id;
        this.unsent = unsent;
        TlsState.setSession(this, session);
        handlers.forEach(pipeline()::addLast);
    }

    // Inbound events from the connection

    void begin(Http2Headers headers, boolean endStream) throws Http2Exception {
        var request = toHttpRequest(headers);
        var _ = ctx.channel().eventLoop().register(this);
        enqueue(request);
        if (endStream) {
            enqueue(LastHttpContent.EMPTY_LAST_CONTENT);
        }
    }

    private HttpRequest toHttpRequest(Http2Headers headers) throws Http2Exception {
        var method = headers.method();
        var path = headers.path();
        if (method == null || path == null) {
            throw malformed("the request has no method or no path");
        }
        try {
            var request = new DefaultHttpRequest(
                    HttpVersion.HTTP_1_1, HttpMethod.valueOf(method.toString()), path.toString());
            for (var header : headers) {
                var name = header.getKey().toString();
                if (!name.startsWith(":") && !CONNECTION_HEADERS.contains(name)) {
                    request.headers().add(name, header.getValue().toString());
                }
            }
            var host = headers.authority() != null ? headers.authority() : headers.get(HttpHeaderNames.HOST);
            request.headers().set(HttpHeaderNames.HOST, host == null ? "" : host.toString());
            return request;
        } catch (IllegalArgumentException e) {
            throw malformed(String.valueOf(e.getMessage()));
        }
    }

    private Http2Exception malformed(String reason) {
        return Http2Exception.streamError(id, Http2Error.PROTOCOL_ERROR, reason);
    }

    /// Queues a DATA frame. Returns 0 as the number of bytes processed, because they are returned to flow control
    /// on delivery.
    int onData(ByteBuf data, boolean endStream) {
        var content = data.readRetainedSlice(data.readableBytes());
        enqueue(endStream ? new DefaultLastHttpContent(content) : new DefaultHttpContent(content));
        return 0;
    }

    /// Handles trailers, whose contents are ignored.
    void onTrailers(boolean endStream) {
        if (endStream) {
            enqueue(LastHttpContent.EMPTY_LAST_CONTENT);
        }
    }

    /// Closes the channel after its stream has ended.
    void onStreamClosed() {
        unsafe().close(voidPromise());
    }

    private void enqueue(Object message) {
        if (!open) {
            ReferenceCountUtil.release(message);
            return;
        }
        inbound.add(message);
        deliver();
    }

    private void deliver() {
        if (delivering) {
            return;
        }
        delivering = true;
        while (readPending && open) {
            var message = inbound.poll();
            if (message == null) {
                break;
            }
            readPending = false;
            if (message instanceof HttpContent content) {
                consumeBytes(content.content().readableBytes());
            }
            pipeline().fireChannelRead(message);
            pipeline().fireChannelReadComplete();
        }
        delivering = false;
    }

    private void consumeBytes(int bytes) {
        var stream = connection.connection().stream(id);
        try {
            if (bytes > 0
                    && stream != null
                    && connection.decoder().flowController().consumeBytes(stream, bytes)) {
                flushAll();
            }
        } catch (Http2Exception e) {
            unsafe().close(voidPromise());
        }
    }

    // Outbound operations from the pipeline

    @Override
    protected void doBeginRead() {
        readPending = true;
        deliver();
    }

    @Override
    protected void doWrite(ChannelOutboundBuffer buffer) {
        while (!writing) {
            var message = buffer.current();
            if (message == null) {
                break;
            }
            var writeFuture = write0(message);
            if (writeFuture.isDone()) {
                remove(buffer, writeFuture);
            } else {
                writing = true;
                var _ = writeFuture.addListener(_ -> {
                    writing = false;
                    if (buffer == unsafe().outboundBuffer()) {
                        remove(buffer, writeFuture);
                        countHeldBytes(buffer.totalPendingWriteBytes());
                        unsafe().flush();
                    }
                });
            }
        }
        countHeldBytes(buffer.totalPendingWriteBytes());
    }

    private void countHeldBytes(long pendingBytes) {
        long bytes = open ? pendingBytes : 0;
        unsent.addHeldBytes(bytes - heldBytes);
        heldBytes = bytes;
    }

    private static void remove(ChannelOutboundBuffer buffer, ChannelFuture writeFuture) {
        if (writeFuture.isSuccess()) {
            buffer.remove();
        } else {
            buffer.remove(writeFuture.cause());
        }
    }

    private ChannelFuture write0(Object message) {
        ChannelFuture writeFuture;
        if (message instanceof HttpResponse head) {
            boolean interim = ResponseParts.isInterim(head);
            var body = message instanceof HttpContent content ? content.content() : null;
            boolean empty = body != null && !body.isReadable() && !interim;
            writeFuture = connection.encoder().writeHeaders(ctx, id, toHttp2Headers(head), 0, empty, ctx.newPromise());
            if (body != null && body.isReadable()) {
                writeFuture = connection.encoder().writeData(ctx, id, body.retainedSlice(), 0, true, ctx.newPromise());
            }
        } else if (message instanceof HttpContent content) {
            boolean endStream = message instanceof LastHttpContent;
            writeFuture = connection
                    .encoder()
                    .writeData(ctx, id, content.content().retainedSlice(), 0, endStream, ctx.newPromise());
        } else {
            return ctx.newFailedFuture(new UnsupportedMessageTypeException(message, HttpResponse.class));
        }
        flushAll();
        return writeFuture;
    }

    /// Flushes through the connection handler, which also writes the data that flow control has queued.
    private void flushAll() {
        connection.flush(ctx);
    }

    private static Http2Headers toHttp2Headers(HttpResponse head) {
        var headers = new DefaultHttp2Headers();
        headers.status(head.status().codeAsText());
        for (var header : head.headers()) {
            var name = header.getKey().toLowerCase(Locale.ROOT);
            if (!CONNECTION_HEADERS.contains(name)) {
                headers.add(name, header.getValue());
            }
        }
        return headers;
    }

    @Override
    protected void doClose() {
        open = false;
        countHeldBytes(0);
        inbound.forEach(ReferenceCountUtil::release);
        inbound.clear();
        var stream = connection.connection().stream(id);
        // A stream that closed normally may still be registered, and must not be reset.
        if (stream != null
                && stream.state() != Http2Stream.State.CLOSED
                && ctx.channel().isActive()) {
            // After a complete response, NO_ERROR lets a client that is still sending read it (RFC 9113, 8.1).
            var errorCode =
                    stream.state() == Http2Stream.State.HALF_CLOSED_LOCAL ? Http2Error.NO_ERROR : Http2Error.CANCEL;
            var _ = connection.encoder().writeRstStream(ctx, id, errorCode.code(), ctx.newPromise());
            flushAll();
            // Netty would keep the queued data until the client has read the reset, which may never happen.
            stream.close();
        }
    }

    // Channel implementation

    @Override
    public ChannelConfig config() {
        return config;
    }

    @Override
    public boolean isOpen() {
        return open;
    }

    @Override
    public boolean isActive() {
        return open;
    }

    @Override
    public ChannelMetadata metadata() {
        return METADATA;
    }

    @Override
    protected AbstractUnsafe newUnsafe() {
        return new AbstractUnsafe() {
            @Override
            public void connect(SocketAddress remote, @Nullable SocketAddress local, ChannelPromise promise) {
                promise.setFailure(new IllegalStateException("the stream is already connected"));
            }
        };
    }

    @Override
    protected boolean isCompatible(EventLoop loop) {
        return loop.equals(ctx.channel().eventLoop());
    }

    @Override
    protected SocketAddress localAddress0() {
        return ctx.channel().localAddress();
    }

    @Override
    protected SocketAddress remoteAddress0() {
        return ctx.channel().remoteAddress();
    }

    @Override
    protected void doBind(SocketAddress local) {
        throw new IllegalStateException("a stream cannot be bound to an address");
    }

    @Override
    protected void doDisconnect() {
        doClose();
    }
}
