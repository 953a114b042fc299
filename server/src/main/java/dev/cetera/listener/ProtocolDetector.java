package dev.cetera.listener;

import dev.cetera.http.HttpPipeline;
import dev.cetera.http2.IdleStreamFilter;
import dev.cetera.http2.ListenerContext;
import dev.cetera.http2.StreamDemultiplexer;
import dev.cetera.http2.StreamResetEncoder;
import dev.cetera.net.ConnectionDeadline;
import dev.cetera.net.ListenOptions.ServedProtocols;
import dev.cetera.net.SendBufferMeter;
import dev.cetera.tls.ServerTls.Protocols;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.AsciiString;
import java.nio.charset.StandardCharsets;
import java.util.List;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// Distinguishes HTTP/2 from HTTP/1.1 by a connection's first bytes. HTTP/2, with prior knowledge or after a TLS
/// handshake, starts with a fixed preface. Anything else goes to the HTTP/1.1 codec, which rejects garbage.
///
/// grpc-java builds its pipeline in response to a protocol negotiation event. That event is deferred until the preface
/// is complete, then passed to gRPC's handler with the connection attributes collected in the meantime. Confined to the
/// connection's event loop.
///
/// An HTTP/1.1 connection is deregistered from gRPC, which would cut off its response during a graceful stop.
final class ProtocolDetector extends ByteToMessageDecoder {
    private static final byte[] PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final Class<?> NEGOTIATION_EVENT =
            InternalProtocolNegotiationEvent.getDefault().getClass();

    private final GrpcHttp2ConnectionHandler grpcHandler;
    private final ListenerContext context;
    private final @Nullable SSLSession session;
    private final ServedProtocols protocols;
    private final long minPingNanos;
    private final ConnectionDeadline deadline;
    private boolean decided;

    private ProtocolDetector(
            GrpcHttp2ConnectionHandler grpcHandler,
            ListenerContext context,
            @Nullable SSLSession session,
            ServedProtocols protocols,
            long minPingNanos) {
        this.protocols = protocols;
        this.minPingNanos = minPingNanos;
        this.grpcHandler = grpcHandler;
        this.context = context;
        this.session = session;
        this.deadline = new ConnectionDeadline(context.timeouts().firstBytesMillis());
    }

    /// Returns a replacement for gRPC's protocol negotiator.
    static ProtocolNegotiator negotiator(ListenerContext context, MuxListener.Address address, long minPingNanos) {
        var plaintext = InternalProtocolNegotiators.serverPlaintext();
        return new ProtocolNegotiator() {
            @Override
            public AsciiString scheme() {
                return plaintext.scheme();
            }

            @Override
            public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpcHandler) {
                return TlsDetector.of(
                        address.security(),
                        context,
                        context.isRefusing() ? Protocols.HTTP_1 : Protocols.HTTP_1_AND_2,
                        session -> new ProtocolDetector(
                                grpcHandler, context, session, address.options().protocols(), minPingNanos));
            }

            @Override
            public void close() {
                plaintext.close();
            }
        };
    }

    /// Returns whether `event` is gRPC's protocol negotiation event.
    static boolean isNegotiationEvent(Object event) {
        return NEGOTIATION_EVENT.isInstance(event);
    }

    /// Returns whether the first bytes of a connection are those of HTTP/2.
    static boolean startsWithPreface(ByteBuf input) {
        return input.isReadable(PREFACE.length)
                && input.slice(input.readerIndex(), PREFACE.length).equals(Unpooled.wrappedBuffer(PREFACE));
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        StartupHold.install(context.readGate(), ctx.channel());
        deadline.startWhenOpen(context.readGate(), ctx);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (!isNegotiationEvent(event)) {
            ctx.fireUserEventTriggered(event);
        }
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (decided) {
            return;
        }
        int prefixLength = Math.min(in.readableBytes(), PREFACE.length);
        for (int i = 0; i < prefixLength; i++) {
            if (in.getByte(in.readerIndex() + i) != PREFACE[i]) {
                markDecided();
                switchToHttp(ctx);
                return;
            }
        }
        if (prefixLength == PREFACE.length) {
            markDecided();
            if (protocols == ServedProtocols.HTTP && session == null) {
                var _ = ctx.close(); // cleartext HTTP/2 is for gRPC only
            } else if (context.grpcGate().isOpen()) {
                switchToGrpc(ctx);
            } else if (!context.isPeerPort()) {
                var _ = ctx.close(); // a gRPC client would send a share of its calls to any port that responds
            } else {
                context.grpcGate().hold(ctx.channel());
                context.grpcGate().whenOpen(ctx.channel(), () -> switchToGrpc(ctx));
            }
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) throws Exception {
        if (!decided) { // the decoder would keep reading a held connection, without a bound
            super.channelReadComplete(ctx);
        }
    }

    private void markDecided() {
        decided = true;
        deadline.stop();
    }

    private void switchToGrpc(ChannelHandlerContext ctx) {
        if (ctx.isRemoved()) {
            return; // the connection closed while waiting
        }
        context.grpcConnections().add(ctx.channel());
        var streamDemultiplexer =
                new StreamDemultiplexer(ctx.channel(), grpcHandler, context, session, protocols, minPingNanos);
        grpcHandler.decoder().frameListener(streamDemultiplexer);
        streamDemultiplexer.startSettingsDeadline(ctx);
        ctx.pipeline().addAfter(ctx.name(), null, InternalProtocolNegotiators.grpcNegotiationHandler(grpcHandler));
        ctx.fireUserEventTriggered(InternalProtocolNegotiationEvent.withAttributes(
                InternalProtocolNegotiationEvent.getDefault(), streamDemultiplexer.attributes()));
        StreamResetEncoder.install(grpcHandler, context.timeouts().resetWindowMillis());
        ctx.pipeline().addAfter(ctx.name(), null, new IdleStreamFilter());
        ctx.pipeline().remove(this); // forwards the buffered bytes
    }

    private void switchToHttp(ChannelHandlerContext ctx) {
        if (protocols == ServedProtocols.GRPC) {
            var _ = ctx.close();
            return;
        }
        if (!context.isPeerPort()) { // clients must not cause the eviction of a raft stream
            SendBufferMeter.installForHttp(
                    ctx.channel(), context.unsentBudget(), context.timeouts().readMillis());
        }
        context.httpConnections().add(ctx.channel());
        grpcHandler.notifyUnused(); // otherwise gRPC would close it on shutdown, possibly mid-response
        var pipeline = ctx.pipeline();
        // Remove gRPC's handlers, which would buffer all writes until negotiation completes.
        while (!ctx.equals(pipeline.lastContext())) {
            pipeline.removeLast();
        }
        long requestMillis = context.timeouts().requestMillis();
        // A connection without the front handlers is closed at its first request after the refusals have ended.
        var handlers = context.isRefusing()
                ? HttpPipeline.handlers(
                        () -> {
                            var router = context.router().get();
                            return context.isRefusing() ? router : null;
                        },
                        List.of(),
                        requestMillis)
                : HttpPipeline.handlers(context.router(), context.handlers().get(), requestMillis);
        for (var handler : handlers.reversed()) {
            pipeline.addAfter(ctx.name(), null, handler);
        }
        pipeline.remove(this);
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext ctx) {
        deadline.stop();
    }
}
