package dev.cetera.http2;

import dev.cetera.http.HttpPipeline;
import dev.cetera.http2.RequestAdmission.Decision;
import dev.cetera.memory.Reservation;
import dev.cetera.memory.UnsentAccount;
import dev.cetera.net.ConnectionDeadline;
import dev.cetera.net.ConnectionLimit;
import dev.cetera.net.ListenOptions.ServedProtocols;
import dev.cetera.net.SendBufferMeter;
import dev.cetera.rpc.CallKind;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.rpc.ClientConnection;
import dev.cetera.rpc.MethodTraits;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import java.util.Objects;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// Dispatches the streams of one HTTP/2 connection. gRPC streams go to grpc-java or to [DirectCalls]. Over TLS, where
/// browsers and `curl` also use HTTP/2, every other stream is a plain HTTP request and gets an [HttpStreamChannel].
/// Cleartext HTTP/2 serves gRPC only. Confined to the connection's event loop.
public final class StreamDemultiplexer extends Http2FrameListenerDecorator implements Http2StreamWriter.Calls {

    /// The maximum number of concurrent plain HTTP requests on one connection. It does not apply to gRPC calls.
    private static final int MAX_HTTP_STREAMS = 100;

    /// The maximum number of SETTINGS frames per connection. Clients send one at the start, and some send more as
    /// they estimate the bandwidth.
    private static final int MAX_SETTINGS = 10_000;

    private final GrpcHttp2ConnectionHandler connection;
    private final ListenerContext listenerContext;
    private final @Nullable SSLSession session;
    private final Http2StreamWriter http2StreamWriter;
    private final UnsentAccount unsent;
    private final Attributes attributes;
    private final IntObjectMap<HttpStreamChannel> httpStreams = new IntObjectHashMap<>();
    private final ConnectionDeadline settingsDeadline;
    private final ServedProtocols protocols;
    private final PingPolicy pingPolicy;
    private final GoAwayGate goAwayGate;

    /// The deadlines of the calls that grpc-java handles, by [System#nanoTime]. grpc-java cancels an expired call
    /// asynchronously, and would still deliver requests until then.
    private final IntObjectMap<Long> deadlines = new IntObjectHashMap<>();

    private int settingsFrameCount;
    /// Null until the first request.
    private @Nullable DirectCalls directCalls;

    /// Null until the first request.
    private @Nullable RequestAdmission admission;

    public StreamDemultiplexer(
            Channel channel,
            GrpcHttp2ConnectionHandler connection,
            ListenerContext listenerContext,
            @Nullable SSLSession session,
            ServedProtocols protocols,
            long minPingNanos) {
        super(connection.decoder().frameListener());
        this.unsent = SendBufferMeter.install(channel, listenerContext.unsentBudget(), _ -> stalls().start());
        this.http2StreamWriter = new Http2StreamWriter(channel, connection, listenerContext, unsent, this);
        this.attributes = attributes(channel, http2StreamWriter, unsent, session);
        this.connection = connection;
        this.listenerContext = listenerContext;
        this.protocols = protocols;
        this.pingPolicy = new PingPolicy(minPingNanos);
        this.session = session;
        this.goAwayGate = new GoAwayGate(channel);
        connection.connection().addListener(goAwayGate);
        this.settingsDeadline =
                new ConnectionDeadline(listenerContext.timeouts().firstBytesMillis());
        connection.connection().addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamClosed(Http2Stream stream) {
                deadlines.remove(stream.id());
                var httpStream = httpStreams.remove(stream.id());
                if (httpStream != null) {
                    httpStream.onStreamClosed();
                }
                http2StreamWriter.onStreamClosed(stream.id());
                if (directCalls != null) {
                    directCalls.endCall(stream.id());
                }
                if (admission != null) {
                    admission.onStreamClosed(stream.id());
                }
            }
        });
    }

    private static Attributes attributes(
            Channel channel, ChunkedResponseSink sink, UnsentAccount unsent, @Nullable SSLSession session) {
        var attributes = Attributes.newBuilder()
                .set(ChunkedResponseSink.KEY, sink)
                .set(ChunkedResponseSink.UNSENT, unsent)
                .set(ClientConnection.KEY, ClientConnection.of(channel.remoteAddress(), session))
                .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, channel.localAddress())
                .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, channel.remoteAddress());
        if (session != null) {
            attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, session);
        }
        return attributes.build();
    }

    /// Returns the connection attributes that calls expose.
    public Attributes attributes() {
        return attributes;
    }

    /// Starts the timeout for the client's SETTINGS frame, which must follow the preface.
    public void startSettingsDeadline(ChannelHandlerContext ctx) {
        settingsDeadline.start(ctx);
    }

    @Override
    public void onSettingsRead(ChannelHandlerContext ctx, Http2Settings settings) throws Http2Exception {
        settingsDeadline.stop();
        if (++settingsFrameCount > MAX_SETTINGS) {
            throw Http2Exception.connectionError(Http2Error.ENHANCE_YOUR_CALM, "too many SETTINGS changes");
        }
        super.onSettingsRead(ctx, settings);
    }

    @Override
    public void onSettingsAckRead(ChannelHandlerContext ctx) throws Http2Exception {
        if (admission != null) {
            admission.onSettingsAcknowledged();
        }
        super.onSettingsAckRead(ctx);
    }

    @Override
    public void onHeadersRead(
            ChannelHandlerContext ctx,
            int streamId,
            Http2Headers headers,
            int streamDependency,
            short weight,
            boolean exclusive,
            int padding,
            boolean endStream)
            throws Http2Exception {
        if (directCalls == null) {
            directCalls =
                    new DirectCalls(ctx, connection, listenerContext.directServices(), attributes, http2StreamWriter);
            admission = new RequestAdmission(ctx, connection, this, this::deliver, listenerContext.memory());
            ConnectionLimit.markActive(ctx.channel());
        }
        var existing = httpStreams.get(streamId);
        if (existing != null) {
            existing.onTrailers(endStream);
        } else if (isExpired(streamId)) {
            return; // trailers of an expired call
        } else if (session == null
                || protocols == ServedProtocols.GRPC
                || (protocols == ServedProtocols.BOTH && isGrpc(headers))) {
            if (admission != null && !admission.admit(streamId, headers, endStream)) {
                return;
            }
            fallBackToGrpc(ctx, streamId);
            if (endStream || !directCalls.claim(streamId, headers)) {
                delegateToGrpc(ctx, streamId, headers, endStream);
            }
        } else if (httpStreams.size() >= MAX_HTTP_STREAMS) {
            throw Http2Exception.streamError(streamId, Http2Error.REFUSED_STREAM, "too many concurrent requests");
        } else {
            goAwayGate.admit(streamId);
            var handlers = HttpPipeline.handlersAfterCodec(
                    listenerContext.router(),
                    listenerContext.handlers().get(),
                    listenerContext.timeouts().requestMillis());
            var httpStream = new HttpStreamChannel(ctx, connection, streamId, session, unsent, handlers);
            httpStreams.put(streamId, httpStream);
            httpStream.begin(headers, endStream);
        }
    }

    /// Hands a stream over to grpc-java if the fast path had claimed it but cannot serve it.
    private void fallBackToGrpc(ChannelHandlerContext ctx, int streamId) throws Http2Exception {
        var headers = directCalls == null ? null : directCalls.unclaim(streamId);
        if (headers != null) {
            delegateToGrpc(ctx, streamId, headers, false);
        }
    }

    /// Passes the headers to grpc-java, without priority and padding, which it ignores.
    private void delegateToGrpc(ChannelHandlerContext ctx, int streamId, Http2Headers headers, boolean endStream)
            throws Http2Exception {
        long timeoutNanos = GrpcRequestHeaders.timeoutNanos(headers);
        if (timeoutNanos != GrpcRequestHeaders.NO_TIMEOUT) {
            deadlines.put(streamId, Long.valueOf(System.nanoTime() + timeoutNanos));
        }
        if (isExpired(streamId)) {
            Objects.requireNonNull(directCalls).expire(streamId);
            return;
        }
        var path = headers.path();
        if (path != null
                && !path.isEmpty()
                && MethodTraits.kindOf(path.toString().substring(1)) != CallKind.SHORT) {
            goAwayGate.admit(streamId);
        }
        Objects.requireNonNull(admission).markDelegated(streamId);
        http2StreamWriter.begin(ctx, streamId);
        super.onHeadersRead(ctx, streamId, headers, 0, Http2CodecUtil.DEFAULT_PRIORITY_WEIGHT, false, 0, endStream);
        http2StreamWriter.callStarted();
    }

    private boolean isExpired(int streamId) {
        var deadline = deadlines.get(streamId);
        return deadline != null && System.nanoTime() - deadline >= 0;
    }

    private static boolean isGrpc(Http2Headers headers) {
        var type = headers.get(HttpHeaderNames.CONTENT_TYPE);
        return type != null && type.toString().contains("application/grpc");
    }

    @Override
    public void onHeadersRead(
            ChannelHandlerContext ctx, int streamId, Http2Headers headers, int padding, boolean endStream)
            throws Http2Exception {
        onHeadersRead(ctx, streamId, headers, 0, Http2CodecUtil.DEFAULT_PRIORITY_WEIGHT, false, padding, endStream);
    }

    @Override
    public int onDataRead(ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
            throws Http2Exception {
        var decision = admission == null ? Decision.ADMITTED : admission.admit(streamId, data, endOfStream);
        return switch (decision) {
            case ADMITTED -> deliver(ctx, streamId, data, padding, endOfStream);
            case HELD -> padding;
            case REJECTED -> data.readableBytes() + padding;
        };
    }

    private int deliver(ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
            throws Http2Exception {
        if (endOfStream && directCalls != null && directCalls.serve(streamId, data)) {
            return data.readableBytes() + padding;
        }
        if (!endOfStream && !data.isReadable()) {
            return padding; // grpc-java's deframer can fail on an empty buffer
        }
        var httpStream = httpStreams.get(streamId);
        if (httpStream != null) {
            return httpStream.onData(data, endOfStream) + padding;
        }
        fallBackToGrpc(ctx, streamId);
        if (isExpired(streamId)) {
            return data.readableBytes() + padding;
        }
        var copy = Objects.requireNonNull(admission).copy(streamId, data);
        try {
            return super.onDataRead(ctx, streamId, copy, padding, endOfStream);
        } finally {
            copy.release();
        }
    }

    @Override
    public @Nullable Reservation reservation(int stream) {
        return admission == null ? null : admission.reservation(stream);
    }

    @Override
    public StallPolicy stallPolicy(int stream) {
        return httpStreams.containsKey(stream)
                ? StallPolicy.TRANSFER
                : Objects.requireNonNull(admission).stallPolicy(stream);
    }

    private StreamStallMonitor stalls() {
        return http2StreamWriter.stalls;
    }

    @Override
    public void onWindowUpdateRead(ChannelHandlerContext ctx, int streamId, int increment) throws Http2Exception {
        stalls().onWindowUpdate(streamId, increment);
        super.onWindowUpdateRead(ctx, streamId, increment);
    }

    @Override
    public void onRstStreamRead(ChannelHandlerContext ctx, int streamId, long errorCode) throws Http2Exception {
        var httpStream = httpStreams.remove(streamId);
        if (httpStream != null) {
            httpStream.onStreamClosed();
        }
        super.onRstStreamRead(ctx, streamId, errorCode);
    }

    /// Applies the ping policy to cleartext connections only, as etcd does: over TLS, Go's HTTP server handles
    /// pings. Netty has already sent the acknowledgment.
    @Override
    public void onPingRead(ChannelHandlerContext ctx, long data) throws Http2Exception {
        if (session == null) {
            pingPolicy.onPing(ctx, connection.connection().numActiveStreams() > 0);
        }
        super.onPingRead(ctx, data);
    }

    @Override
    public void beginResponse(int stream) {
        if (directCalls != null) {
            directCalls.beginResponse(stream);
        }
    }

    /// Cancels a call as if its client had reset the stream.
    @Override
    public void cancelCall(ChannelHandlerContext ctx, int streamId) throws Http2Exception {
        if (directCalls != null && directCalls.endCall(streamId)) {
            return; // grpc-java does not know the call
        }
        super.onRstStreamRead(ctx, streamId, Http2Error.CANCEL.code());
    }
}
