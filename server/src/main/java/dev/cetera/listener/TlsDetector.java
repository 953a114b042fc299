package dev.cetera.listener;

import dev.cetera.http2.ListenerContext;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogEvent;
import dev.cetera.net.ConnectionDeadline;
import dev.cetera.net.ConnectionLimit;
import dev.cetera.net.Connections;
import dev.cetera.net.ListenerSecurity;
import dev.cetera.tls.HandshakeErrors;
import dev.cetera.tls.RejectedCertificate;
import dev.cetera.tls.ServerNames;
import dev.cetera.tls.ServerTls;
import dev.cetera.tls.ServerTls.Protocols;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.NotSslRecordException;
import java.util.List;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// The first handler of a connection to an address with TLS. Detects from the first byte whether a handshake follows,
/// and closes connections that send nothing in time. Confined to the connection's event loop.
final class TlsDetector extends ByteToMessageDecoder {
    private static final Log LOG = Log.of("embed");
    /// The TLS record type of a handshake.
    private static final int HANDSHAKE_RECORD_TYPE = 22;

    private final ServerTls tls;
    private final ListenerSecurity.Cleartext plaintextPolicy;
    private final ListenerContext context;
    private final Protocols protocols;
    private final HandlerFactory handlerFactory;
    private final ConnectionDeadline deadline;
    private boolean decided;

    /// Creates the handler for an admitted connection.
    @FunctionalInterface
    interface HandlerFactory {
        /// Returns the next handler. Called once the connection is admitted.
        ///
        /// @param session the TLS session, or null without TLS
        ChannelHandler handler(@Nullable SSLSession session);
    }

    private TlsDetector(
            ServerTls tls,
            ListenerSecurity.Cleartext plaintextPolicy,
            ListenerContext context,
            Protocols protocols,
            HandlerFactory handlerFactory) {
        this.tls = tls;
        this.protocols = protocols;
        this.plaintextPolicy = plaintextPolicy;
        this.context = context;
        this.handlerFactory = handlerFactory;
        this.deadline = new ConnectionDeadline(context.timeouts().firstBytesMillis());
    }

    /// Returns the first handler for a new connection.
    static ChannelHandler of(
            ListenerSecurity listenerSecurity,
            ListenerContext context,
            Protocols protocols,
            HandlerFactory handlerFactory) {
        var tls = listenerSecurity.tls();
        return tls == null
                ? handlerFactory.handler(null)
                : new TlsDetector(tls, listenerSecurity.cleartext(), context, protocols, handlerFactory);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        StartupHold.install(context.readGate(), ctx.channel());
        deadline.startWhenOpen(context.readGate(), ctx);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (!ProtocolDetector.isNegotiationEvent(event)) {
            ctx.fireUserEventTriggered(event);
        }
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (decided || !in.isReadable()) {
            return;
        }
        decided = true;
        deadline.stop();
        var pipeline = ctx.pipeline();
        if (in.getByte(in.readerIndex()) == HANDSHAKE_RECORD_TYPE) {
            var tasks = new HandshakeTasks(ctx.channel(), context.handshakeExecutor());
            ConnectionLimit.markTls(ctx.channel());
            var handler = tls.newHandler(
                    ctx.alloc(), protocols, tasks, context.timeouts().firstBytesMillis());
            var _ = handler.handshakeFuture().addListener(_ -> tasks.onHandshakeEnded());
            var verifier =
                    new ClientCertVerifier(tls, context.endpoint(), ServerNames.requestedName(in), handlerFactory);
            pipeline.addAfter(ctx.name(), null, verifier);
            pipeline.addAfter(ctx.name(), null, handler);
            pipeline.addAfter(ctx.name(), null, tasks);
            pipeline.remove(this); // forwards the buffered bytes
        } else if (plaintextPolicy == ListenerSecurity.Cleartext.SERVED) {
            pipeline.addAfter(ctx.name(), null, handlerFactory.handler(null));
            pipeline.remove(this);
        } else {
            reject(ctx.channel(), context.endpoint(), new NotSslRecordException(), "", null);
            in.skipBytes(in.readableBytes());
        }
    }

    static void reject(
            Channel channel, String endpoint, Throwable cause, String serverName, @Nullable SSLSession session) {
        var remoteAddress = Connections.remoteAddress(channel);
        LOG.info(
                HandshakeErrors.rejectionLogLine(remoteAddress, cause, serverName, session),
                LogEvent.of("rejected connection on " + endpoint + " endpoint")
                        .with("remote-addr", remoteAddress)
                        .with("server-name", serverName)
                        .with("error", HandshakeErrors.of(cause)));
        RejectedCertificate.of(cause, session)
                .ifPresent(certificate ->
                        LOG.warning("the rejected certificate of " + remoteAddress + " has the " + certificate));
        var _ = channel.close();
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext ctx) {
        deadline.stop();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        var _ = ctx.close(); // the connection failed before its first byte
    }
}
