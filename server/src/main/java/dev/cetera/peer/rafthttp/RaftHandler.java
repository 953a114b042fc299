package dev.cetera.peer.rafthttp;

import dev.cetera.http.ResponseParts;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.ReferenceCountUtil;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Serves the paths under `/raft` on one connection of the peer port, and passes other requests down the pipeline. Each
/// request is an [Exchange]. Only one is active at a time, because no member sends a request before it has the previous
/// response.
///
/// It also closes stalled connections, whether the client fails to send or to read. Confined to the connection's event
/// loop.
final class RaftHandler extends ChannelDuplexHandler {
    private final HandlerContext context;
    private final long idleTimeoutNanos;

    /// The current exchange, which is being received or responded to.
    private @Nullable Exchange exchange;

    private @Nullable Responder responder;

    /// Whether the parts of the current request go to the next handlers in the pipeline.
    private boolean isForwarding;

    /// The number of requests that were passed on and still await a response.
    private int forwardedRequests;

    /// The number of bytes of the current outbound message that the socket had accepted at the last check.
    private long lastWriteProgress;

    RaftHandler(HandlerContext context, long idleTimeoutNanos) {
        this.context = context;
        this.idleTimeoutNanos = idleTimeoutNanos;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        ctx.pipeline().addFirst(new IdleStateHandler(idleTimeoutNanos, idleTimeoutNanos, 0, TimeUnit.NANOSECONDS));
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof HttpRequest request) {
            beginRequest(ctx, request);
        }
        if (isForwarding || !(message instanceof HttpObject)) {
            if (message instanceof LastHttpContent) {
                isForwarding = false;
            }
            ctx.fireChannelRead(message);
            return;
        }
        try {
            if (message instanceof HttpContent content) {
                handleContent(content);
            }
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    private void handleContent(HttpContent content) {
        var currentExchange = exchange;
        var currentResponder = responder;
        if (currentExchange == null || currentResponder == null) {
            return;
        }
        boolean isMalformed = content.decoderResult().isFailure();
        boolean isLast = content instanceof LastHttpContent;
        if (currentResponder.hasResponded()) {
            currentResponder.discard(content.content());
        } else if (isMalformed) {
            currentExchange.onContent(content.content(), Exchange.ContentState.MALFORMED);
        } else {
            currentExchange.onContent(
                    content.content(), isLast ? Exchange.ContentState.LAST : Exchange.ContentState.MORE);
        }
        if (isLast) {
            currentResponder.requestEnded();
        }
    }

    private void beginRequest(ChannelHandlerContext ctx, HttpRequest request) {
        var path = path(request);
        boolean isRaftPath = path.equals(RequestFactory.POST_PATH)
                || path.equals(RequestFactory.SNAPSHOT_PATH)
                || path.equals(RequestFactory.OFFSET_PATH)
                || path.equals(RequestFactory.PARTS_PATH)
                || path.equals(RequestFactory.FENCED_PATH)
                || path.equals(RequestFactory.PROBING_PATH)
                || path.startsWith(RequestFactory.STREAM_PATH);
        if (request.decoderResult().isFailure() || !isRaftPath) {
            isForwarding = true;
            forwardedRequests++;
        } else if (forwardedRequests > 0 || exchange != null) {
            var _ = ctx.close(); // members never pipeline requests
        } else {
            var currentResponder = new Responder(ctx, request, () -> exchange = null);
            responder = currentResponder;
            Runnable dispatch = () -> exchange = new RequestDispatcher(context, currentResponder).begin(request, path);
            if (isStreamRequest(request, path) && !context.startGate().isOpen()) {
                context.earlyCalls().add(request.headers());
                holdUntilStart(ctx, dispatch);
            } else {
                dispatch.run();
            }
        }
    }

    private static boolean isStreamRequest(HttpRequest request, String path) {
        return request.method().equals(HttpMethod.GET) && path.startsWith(RequestFactory.STREAM_PATH);
    }

    /// Lets a stream request wait, as etcd does. An etcd peer repeats a refused one ten times a second, each time
    /// with a TLS handshake, which takes the CPU time that this member needs to start.
    private void holdUntilStart(ChannelHandlerContext ctx, Runnable dispatch) {
        exchange = (_, _) -> {};
        context.startGate().whenOpen(ctx.channel(), () -> {
            if (ctx.channel().isActive()) {
                dispatch.run();
                var held = Objects.requireNonNull(responder);
                if (held.isRequestEnded() && held.hasResponded()) {
                    exchange = null; // it was rejected
                }
            }
        });
    }

    private static String path(HttpRequest request) {
        int queryStart = request.uri().indexOf('?');
        return queryStart < 0 ? request.uri() : request.uri().substring(0, queryStart);
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        if (ResponseParts.isEnd(message) && forwardedRequests > 0) {
            forwardedRequests--;
        }
        var _ = ctx.write(message, promise);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (!(event instanceof IdleStateEvent idle)) {
            ctx.fireUserEventTriggered(event);
            return;
        }
        boolean isBetweenRequests =
                forwardedRequests == 0 && (exchange == null || responder == null || !responder.isRequestEnded());
        boolean isAwaitingInput = ctx.channel().config().isAutoRead() && (isForwarding || isBetweenRequests);
        boolean timedOut = switch (idle.state()) {
            case WRITER_IDLE -> isStuck(ctx.channel(), idle);
            case READER_IDLE -> isAwaitingInput;
            case ALL_IDLE -> false;
        };
        if (timedOut) {
            var _ = ctx.close();
        }
    }

    /// Returns whether pending writes have made no progress since the last check. A writer-idle event alone is not
    /// enough, because a large message can take long to write completely.
    private boolean isStuck(Channel channel, IdleStateEvent idle) {
        var buffer = channel.unsafe().outboundBuffer();
        if (buffer == null || buffer.totalPendingWriteBytes() == 0) {
            return false;
        }
        long previousProgress = idle.isFirst() ? 0 : lastWriteProgress; // first event since a write completed
        lastWriteProgress = buffer.currentProgress();
        return lastWriteProgress == previousProgress;
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (exchange != null) {
            exchange.writabilityChanged();
        }
        ctx.fireChannelWritabilityChanged();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        var aborted = exchange;
        exchange = null;
        if (aborted != null) {
            aborted.abort();
        }
        ctx.fireChannelInactive();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (exchange == null) {
            ctx.fireExceptionCaught(cause);
        } else {
            var _ = ctx.close(); // the connection is broken, so no response is possible
        }
    }
}
