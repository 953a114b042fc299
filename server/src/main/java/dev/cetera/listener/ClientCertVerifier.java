package dev.cetera.listener;

import dev.cetera.http.GracefulCloseHandler;
import dev.cetera.http2.GoAwayGate;
import dev.cetera.net.ConnectionLimit;
import dev.cetera.net.RevocableChannel;
import dev.cetera.net.TlsState;
import dev.cetera.tls.ServerTls;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayDeque;
import java.util.Queue;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// Checks a client's certificate against the listener's rules after the TLS handshake. Logs rejected connections and
/// buffers incoming data until the check completes. Confined to the connection's event loop.
final class ClientCertVerifier extends ChannelInboundHandlerAdapter {
    private final ServerTls tls;
    private final String endpoint;
    private final String serverName;
    private final TlsDetector.HandlerFactory handlerFactory;
    private final Queue<Object> pendingMessages = new ArrayDeque<>();
    private boolean decided;

    ClientCertVerifier(ServerTls tls, String endpoint, String serverName, TlsDetector.HandlerFactory handlerFactory) {
        this.tls = tls;
        this.endpoint = endpoint;
        this.serverName = serverName;
        this.handlerFactory = handlerFactory;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (!(event instanceof SslHandshakeCompletionEvent handshake)) {
            ctx.fireUserEventTriggered(event);
        } else if (handshake.isSuccess()) {
            admit(ctx, session(ctx));
        } else {
            reject(ctx, handshake.cause(), session(ctx));
        }
    }

    private static SSLSession session(ChannelHandlerContext ctx) {
        var engine = ctx.pipeline().get(SslHandler.class).engine();
        var handshakeSession = engine.getHandshakeSession();
        return handshakeSession != null ? handshakeSession : engine.getSession();
    }

    private void admit(ChannelHandlerContext ctx, SSLSession session) {
        var verdict = tls.admit(session, ctx.channel().remoteAddress())
                .handle((_, rejection) -> rejection == null ? null : rejection.getCause());
        if (verdict.isDone()) {
            decide(ctx, session, verdict.join());
            return;
        }
        ctx.channel().config().setAutoRead(false);
        var _ = verdict.thenAcceptAsync(
                rejection -> {
                    ctx.channel().config().setAutoRead(true);
                    decide(ctx, session, rejection);
                },
                ctx.executor());
    }

    private void decide(ChannelHandlerContext ctx, SSLSession session, @Nullable Throwable rejection) {
        if (decided || ctx.isRemoved()) {
            return;
        }
        if (rejection != null) {
            reject(ctx, rejection, session);
            return;
        }
        decided = true;
        TlsState.setSession(ctx.channel(), session);
        ConnectionLimit.markCertificates(ctx.channel(), ServerTls.peerCertificates(session));
        var onClose = tls.onAdmitted(session);
        var endMonitoring =
                tls.monitor(session, () -> new RevocableChannel(ctx.channel(), _ -> requestReconnect(ctx.channel())));
        var _ = ctx.channel().closeFuture().addListener(_ -> {
            endMonitoring.run();
            onClose.run();
        });
        ctx.pipeline().addAfter(ctx.name(), null, handlerFactory.handler(session));
        for (var message = pendingMessages.poll(); message != null; message = pendingMessages.poll()) {
            ctx.fireChannelRead(message);
        }
        ctx.fireChannelReadComplete();
        ctx.pipeline().remove(this);
    }

    /// Asks the client to connect again as its protocol allows. A long-lived stream ends only with the connection.
    private static void requestReconnect(Channel channel) {
        GoAwayGate.request(channel, () -> true);
        GracefulCloseHandler.closeAfterNextResponse(channel);
    }

    private void reject(ChannelHandlerContext ctx, Throwable cause, SSLSession session) {
        if (!decided) {
            decided = true;
            TlsDetector.reject(ctx.channel(), endpoint, cause, serverName, session);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (decided) {
            ReferenceCountUtil.release(message);
        } else {
            pendingMessages.add(message);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        reject(ctx, new ClosedChannelException(), session(ctx));
        ctx.fireChannelInactive();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        pendingMessages.forEach(ReferenceCountUtil::release);
        pendingMessages.clear();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        reject(ctx, cause, session(ctx));
        var _ = ctx.close();
    }
}
