package dev.cetera.http;

import com.google.protobuf.ByteString;
import dev.cetera.logs.Log;
import dev.cetera.net.ConnectionDeadline;
import dev.cetera.net.ConnectionLimit;
import dev.cetera.net.Connections;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.util.ReferenceCountUtil;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Assembles the HTTP/1.1 pipeline of one connection. It limits the request line, the headers, the body, the number of
/// pipelined requests and the time to send a request. A handler that consumes requests ahead of the router must enforce
/// its own limits, except on the request line and headers.
public final class HttpPipeline {
    private static final Log LOG = Log.of("embed");
    /// v2 clients send keys and previous values in the request line.
    private static final int MAX_LINE_BYTES = 32 * 1024;

    private static final int MAX_HEADER_BYTES = 16 * 1024;
    private static final int MAX_CHUNK_BYTES = 8192;
    private static final int MAX_BODY_BYTES = 64 * 1024;
    private static final int MAX_PIPELINED = 16;

    /// Unlike a pattern with names, it loads no locale data.
    private static final DateTimeFormatter DATE_FORMAT = DateTimeFormatter.RFC_1123_DATE_TIME.withZone(ZoneOffset.UTC);

    private HttpPipeline() {}

    /// Returns the current time in the format of the `Date` header.
    public static String currentHttpDate() {
        return httpDate(Instant.now());
    }

    static String httpDate(Instant time) {
        var date = DATE_FORMAT.format(time);
        // HTTP requires two digits for the day.
        return time.atOffset(ZoneOffset.UTC).getDayOfMonth() < 10 ? date.replace(", ", ", 0") : date;
    }

    /// Returns the handlers of one connection, in pipeline order.
    ///
    /// @param routerSupplier supplies the router, or null while the port is not serving yet
    /// @param frontHandlers the handlers to install between the codec and the router
    /// @param deadlineMillis the timeout for the headers of the first request, counted from the start of the
    ///     connection, and separately for the body of a routed request; the idle timeout between requests is a
    ///     multiple of it
    public static List<ChannelHandler> handlers(
            Supplier<@Nullable HttpRouter> routerSupplier, List<ChannelHandler> frontHandlers, long deadlineMillis) {
        var handlers = new ArrayList<ChannelHandler>();
        handlers.add(new BareLineFeedDecoder());
        handlers.add(new HttpServerCodec(MAX_LINE_BYTES, MAX_HEADER_BYTES, MAX_CHUNK_BYTES));
        handlers.add(new GracefulCloseHandler());
        handlers.addAll(handlersAfterCodec(routerSupplier, frontHandlers, deadlineMillis));
        return handlers;
    }

    /// Returns the handlers that work on decoded HTTP objects, for connections or streams that have their own codec.
    public static List<ChannelHandler> handlersAfterCodec(
            Supplier<@Nullable HttpRouter> routerSupplier, List<ChannelHandler> frontHandlers, long deadlineMillis) {
        var handlers = new ArrayList<ChannelHandler>();
        handlers.add(new PathNormalizer());
        handlers.add(new HeadDeadline(deadlineMillis));
        handlers.addAll(frontHandlers);
        handlers.add(new BodyDeadline(deadlineMillis));
        handlers.add(new HttpObjectAggregator(MAX_BODY_BYTES, true));
        handlers.add(new RoutingHandler(routerSupplier, deadlineMillis));
        return handlers;
    }

    /// Enforces the idle timeout: while no request is in flight, the headers of the next one must arrive in time. A
    /// streaming response counts as in flight indefinitely. Pipelined requests that wait for a response to be
    /// flushed do not count, because the client may not be reading. Confined to the event loop.
    private static final class HeadDeadline extends ChannelDuplexHandler {
        /// The body size above which a connection counts as in use, and not merely held open, before its first
        /// request is complete.
        private static final int ACTIVE_BODY_BYTES = 64 << 10;

        /// The idle timeout between requests, as a multiple of the deadline. Clients poll every one to five
        /// minutes over a kept-alive connection, and few retry if it closes just as they send a request.
        private static final int IDLE_TIMEOUT_FACTOR = 6;

        private final ConnectionDeadline deadline;
        private final ConnectionDeadline idleDeadline;
        private boolean inUse;
        private long bodyBytes;
        /// The number of requests whose response has not ended.
        private int inFlight;
        /// Whether the end of a response has been written but not yet flushed to the socket.
        private boolean flushing;

        HeadDeadline(long millis) {
            deadline = new ConnectionDeadline(millis);
            idleDeadline = new ConnectionDeadline(IDLE_TIMEOUT_FACTOR * millis);
        }

        @Override
        public void handlerAdded(ChannelHandlerContext ctx) {
            deadline.start(ctx);
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext ctx) {
            deadline.stop();
            idleDeadline.stop();
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (message instanceof HttpRequest) {
                inFlight++;
                deadline.stop();
                if (!flushing) {
                    idleDeadline.stop();
                }
            }
            if (!inUse && message instanceof HttpContent part) {
                bodyBytes += part.content().readableBytes();
                if (part instanceof LastHttpContent || bodyBytes > ACTIVE_BODY_BYTES) {
                    markInUse(ctx);
                }
            }
            ctx.fireChannelRead(message);
        }

        @Override
        public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
            if (!inUse && !ResponseParts.isInterim(message)) {
                markInUse(ctx);
            }
            boolean endsResponse = ResponseParts.isEnd(message) && inFlight > 0;
            if (endsResponse) {
                inFlight--;
                flushing = true;
                idleDeadline.start(ctx);
            }
            var writeFuture = ctx.write(message, promise);
            if (endsResponse) {
                writeFuture.addListener(_ -> {
                    if (writeFuture.isSuccess()) {
                        onResponseFlushed();
                    }
                });
            }
        }

        /// Handles a flushed response. A pipelined request, if any, is now in flight.
        private void onResponseFlushed() {
            flushing = false;
            if (inFlight > 0) {
                idleDeadline.stop();
            }
        }

        private void markInUse(ChannelHandlerContext ctx) {
            inUse = true;
            ConnectionLimit.markActive(ctx.channel());
        }
    }

    /// Limits the time from a request's headers to the end of its body. Confined to the event loop.
    private static final class BodyDeadline extends ChannelInboundHandlerAdapter {
        private final ConnectionDeadline deadline;

        BodyDeadline(long millis) {
            deadline = new ConnectionDeadline(millis);
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext ctx) {
            deadline.stop();
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (message instanceof HttpRequest) {
                deadline.start(ctx);
            }
            if (message instanceof LastHttpContent) {
                deadline.stop();
            }
            ctx.fireChannelRead(message);
        }
    }

    /// Dispatches requests in order, each after the previous response has been written. If that write fails, no
    /// further request is dispatched.
    ///
    /// A client may half-close the connection after its last request and still read the responses, as `nc` does.
    /// Only the router's endpoints still respond then, because a half-close looks the same as a disconnect: any
    /// other work on the connection is cancelled immediately.
    ///
    /// Confined to the event loop.
    private static final class RoutingHandler extends SimpleChannelInboundHandler<FullHttpRequest> {
        private final Supplier<@Nullable HttpRouter> routerSupplier;
        private final Queue<FullHttpRequest> pendingRequests = new ArrayDeque<>();
        /// The deadline for the remaining responses, which starts when the client half-closes.
        private final ConnectionDeadline halfCloseDeadline;

        private boolean busy;

        RoutingHandler(Supplier<@Nullable HttpRouter> routerSupplier, long halfCloseMillis) {
            super(false);
            this.routerSupplier = routerSupplier;
            this.halfCloseDeadline = new ConnectionDeadline(halfCloseMillis);
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof ChannelInputShutdownEvent) {
                halfCloseDeadline.start(ctx);
                GracefulCloseHandler.closeWhenIdle(ctx.channel());
            }
            ctx.fireUserEventTriggered(event);
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext ctx) {
            halfCloseDeadline.stop();
        }

        /// Allows half-closure while a routed request is in flight.
        private void updateHalfClosure(ChannelHandlerContext ctx) {
            var _ = ctx.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, busy);
        }

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, FullHttpRequest request) {
            if (pendingRequests.size() >= MAX_PIPELINED) {
                request.release();
                var _ = ctx.close();
                return;
            }
            pendingRequests.add(request);
            dispatchNext(ctx);
        }

        private void dispatchNext(ChannelHandlerContext ctx) {
            var request = busy ? null : pendingRequests.poll();
            if (request == null) {
                return;
            }
            busy = true;
            updateHalfClosure(ctx);
            var body = ByteString.copyFrom(request.content().nioBuffer());
            request.release(); // the response may be slow, or never come
            var decodeError = request.decoderResult().cause();
            if (decodeError != null) {
                LOG.warning("rejected connection from \"" + Connections.remoteAddress(ctx.channel()) + "\" (error \""
                        + decodeError.getMessage() + "\")");
                write(ctx, errorResponse(decodeError), HttpMethod.GET, false);
                return;
            }
            var router = routerSupplier.get();
            if (router == null) {
                var _ = ctx.close();
                return;
            }
            boolean keepAlive = HttpUtil.isKeepAlive(request);
            var uri = request.uri();
            int queryStart = uri.indexOf('?');
            var routedRequest = new Request(
                    request.method().name(),
                    queryStart < 0 ? uri : uri.substring(0, queryStart),
                    queryStart < 0 ? "" : uri.substring(queryStart + 1),
                    request.headers(),
                    body,
                    ctx.channel().remoteAddress());
            router.serve(
                    routedRequest,
                    reply -> ctx.executor().execute(() -> write(ctx, reply, request.method(), keepAlive)));
        }

        private static Response errorResponse(Throwable decodeError) {
            return switch (decodeError) {
                case TooLongHttpHeaderException _ -> Response.error(431, "431 Request Header Fields Too Large");
                case TooLongHttpLineException _ -> Response.error(414, "414 Request URI Too Long");
                default -> Response.error(400, "400 Bad Request");
            };
        }

        private void write(ChannelHandlerContext ctx, Response reply, HttpMethod method, boolean keepAlive) {
            FullHttpResponse response = new DefaultFullHttpResponse(
                    HttpVersion.HTTP_1_1,
                    HttpResponseStatus.valueOf(reply.status()),
                    method.equals(HttpMethod.HEAD)
                            ? Unpooled.EMPTY_BUFFER
                            : Unpooled.wrappedBuffer(reply.body().asReadOnlyByteBuffer()));
            var headers = response.headers();
            // Go's header order: sorted by name, followed by the headers that the server adds.
            var sortedHeaders = new TreeMap<>(reply.headers());
            if (reply.status() != 204 && !reply.contentType().isEmpty()) {
                sortedHeaders.put("Content-Type", reply.contentType());
            }
            sortedHeaders.forEach(headers::set);
            headers.set("Date", currentHttpDate());
            if (reply.status() != 204) {
                headers.set("Content-Length", reply.body().size());
            }
            if (!keepAlive) {
                headers.set("Connection", "close");
            }
            var writeFuture = ctx.writeAndFlush(response);
            if (!keepAlive) {
                writeFuture.addListener(ChannelFutureListener.CLOSE);
                return; // pipelined requests are dropped
            }
            writeFuture.addListener(_ -> {
                if (writeFuture.isSuccess()) {
                    busy = false;
                    updateHalfClosure(ctx); // only after the write, so that a half-close does not truncate the response
                    dispatchNext(ctx);
                } else {
                    var _ = ctx.close(); // as after close_notify in TLS 1.2, which ends both directions
                }
            });
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            pendingRequests.forEach(ReferenceCountUtil::release);
            pendingRequests.clear();
            ctx.fireChannelInactive();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            var _ = ctx.close(); // an I/O or protocol error; no response can be sent
        }
    }
}
