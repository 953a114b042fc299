package dev.cetera.proxy.v2;

import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.MemoryBudget;
import dev.cetera.memory.Reservation;
import dev.cetera.net.ConnectionDeadline;
import dev.cetera.net.ConnectionTimeouts;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Buffers the requests of one client connection, one at a time, and passes them to a [Forwarder]. A request is read
/// completely, so that it can be retried on another member. Requests for the proxy's own paths, and malformed ones, are
/// passed to the router. Confined to the event loop.
final class RequestHandler extends ChannelInboundHandlerAdapter {
    /// Larger than the 10 MiB limit of a v2 form.
    static final int MAX_BODY_BYTES = 16 << 20;

    private final ProxyContext proxy;
    private final Set<String> ownPaths;
    private final ConnectionDeadline deadline = new ConnectionDeadline(ConnectionTimeouts.DEFAULT.requestMillis());
    private @Nullable Forwarder forwarder;
    private MemoryBudget.@Nullable Account account;

    /// The memory reserved for the latest request body, held until a member responds.
    private @Nullable Reservation reservation;

    /// The request whose body is being received; null if the router handles the current request.
    private @Nullable HttpRequest head;

    private ByteBuf body = Unpooled.EMPTY_BUFFER;
    private boolean closing;

    RequestHandler(ProxyContext proxy, Set<String> ownPaths) {
        this.proxy = proxy;
        this.ownPaths = ownPaths;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (!closing && message instanceof HttpRequest request && isForMembers(request)) {
            beginRequest(ctx, request);
        }
        var request = head;
        if (request == null && !closing) {
            ctx.fireChannelRead(message);
            return;
        }
        if (request != null && message instanceof HttpContent part) {
            append(ctx, request, part);
        }
        ReferenceCountUtil.release(message);
    }

    private boolean isForMembers(HttpRequest request) {
        var path = request.uri().split("\\?", 2)[0];
        return request.decoderResult().isSuccess()
                && path.startsWith("/")
                && !path.startsWith("//") // the router redirects these
                && !ownPaths.contains(path);
    }

    private void beginRequest(ChannelHandlerContext ctx, HttpRequest request) {
        head = request;
        deadline.start(ctx);
        if (HttpUtil.getContentLength(request, 0L) > MAX_BODY_BYTES) {
            reject(ctx, HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE);
        } else if (HttpUtil.is100ContinueExpected(request)) {
            var _ = ctx.writeAndFlush(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
        }
    }

    private void append(ChannelHandlerContext ctx, HttpRequest request, HttpContent part) {
        int length = part.content().readableBytes();
        if (part.decoderResult().isFailure()) {
            reject(ctx, HttpResponseStatus.BAD_REQUEST);
        } else if (body.readableBytes() + length > MAX_BODY_BYTES) {
            reject(ctx, HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE);
        } else if (length > 0 && !store(ctx, part.content())) {
            reject(ctx, HttpResponseStatus.TOO_MANY_REQUESTS);
        } else if (part instanceof LastHttpContent) {
            completeRequest(ctx, request);
        }
    }

    private boolean store(ChannelHandlerContext ctx, ByteBuf content) {
        if (account == null) {
            account = proxy.bodyBudget().open();
        }
        if (reservation == null) {
            reservation = account.reserve(
                    () -> ctx.executor().execute(() -> reject(ctx, HttpResponseStatus.TOO_MANY_REQUESTS)));
            body = Unpooled.buffer(content.readableBytes());
        }
        reservation.onBytesReceived(content.readableBytes());
        body.writeBytes(content);
        return reservation.growTo(ClientMemory.CALL_BYTES + body.capacity());
    }

    private void completeRequest(ChannelHandlerContext ctx, HttpRequest request) {
        if (reservation != null && !reservation.pin()) {
            reject(ctx, HttpResponseStatus.TOO_MANY_REQUESTS);
            return;
        }
        var content = body;
        head = null;
        body = Unpooled.EMPTY_BUFFER;
        deadline.stop();
        if (forwarder == null) {
            forwarder = new Forwarder(proxy, ctx, this::releaseReservation);
        }
        forwarder.forward(request, content);
    }

    /// Rejects the request and closes the connection, because the rest of the request is not read.
    private void reject(ChannelHandlerContext ctx, HttpResponseStatus status) {
        if (head != null) {
            head = null;
            closing = true;
            body = Unpooled.EMPTY_BUFFER;
            releaseReservation();
            Forwarder.respond(ctx, status, "httpproxy: " + status.reasonPhrase(), false);
        }
    }

    private void releaseReservation() {
        if (reservation != null) {
            reservation.close();
            reservation = null;
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        deadline.stop();
        releaseReservation();
        if (account != null) {
            account.close();
        }
        if (forwarder != null) {
            forwarder.close();
        }
    }
}
