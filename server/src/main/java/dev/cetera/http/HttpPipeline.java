package dev.cetera.http;

import com.google.protobuf.ByteString;
import dev.cetera.logs.Log;
import dev.cetera.net.ConnectionDeadline;
import dev.cetera.net.ConnectionLimit;
import dev.cetera.net.Connections;
import dev.cetera.net.TlsState;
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
import java.util.Locale;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// HTTP/1.1 for one connection, everything about it bounded: the request line, the headers, the body, the
/// requests that wait behind one, and the time to send one. What handlers in front of the pages take for
/// themselves is bounded by them, but for its line and headers.
public final class HttpPipeline {
    private static final Log LOG = Log.of("embed");
    /// v2 clients send keys and previous values in the request line.
    private static final int MAX_LINE = 32 * 1024;

    private static final int MAX_HEADERS = 16 * 1024;
    private static final int MAX_CHUNK = 8192;
    private static final int MAX_BODY = 64 * 1024;
    private static final int MAX_PIPELINED = 16;
    private static final DateTimeFormatter DATE = DateTimeFormatter.ofPattern(
                    "EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.US)
            .withZone(ZoneOffset.UTC);

    private HttpPipeline() {}

    /// The time, as headers tell it.
    static String now() {
        return DATE.format(Instant.now());
    }

    /// The handlers of one connection, in order.
    ///
    /// @param pages          null while the port isn't open
    /// @param front          between the codec and the pages
    /// @param deadlineMillis for the head of the first request, from the connection's start, and again for the body
    ///                       of one that is for the pages; behind an answer the next head has several times as long
    public static List<ChannelHandler> handlers(
            Supplier<@Nullable HttpRouter> pages, List<ChannelHandler> front, long deadlineMillis) {
        var handlers = new ArrayList<ChannelHandler>();
        handlers.add(new HttpServerCodec(MAX_LINE, MAX_HEADERS, MAX_CHUNK));
        handlers.add(new GracefulCloseHandler());
        handlers.addAll(behindTheCodec(pages, front, deadlineMillis));
        return handlers;
    }

    /// Those that have to do with HTTP's objects alone, for connections or streams that are decoded otherwise.
    public static List<ChannelHandler> behindTheCodec(
            Supplier<@Nullable HttpRouter> pages, List<ChannelHandler> front, long deadlineMillis) {
        var handlers = new ArrayList<ChannelHandler>();
        handlers.add(new PathNormalizer());
        handlers.add(new HeadDeadline(deadlineMillis));
        handlers.addAll(front);
        handlers.add(new BodyDeadline(deadlineMillis));
        handlers.add(new HttpObjectAggregator(MAX_BODY, true));
        handlers.add(new RoutingHandler(pages, deadlineMillis));
        return handlers;
    }

    /// Bounds the time in which nothing is asked: while no request is under way, the head of one must come. An
    /// answer without an end is under way for ever. Requests that wait until an answer has left are not under way:
    /// its client may read nothing. Confined to the event loop.
    private static final class HeadDeadline extends ChannelDuplexHandler {
        /// Of a body: more than somebody sends who only wants to keep the connection.
        private static final int MUCH_BYTES = 64 << 10;

        /// So many times as long may pass between two requests. Clients ask every minute, or every five, and keep
        /// connections for as long; few ask again when one ends just then.
        private static final int PAUSE = 6;

        private final ConnectionDeadline deadline;
        private final ConnectionDeadline pause;
        private boolean asked;
        private long bodyBytes;
        /// Requests without the end of their answer.
        private int underWay;
        /// The end of an answer is written, and has not left.
        private boolean leaving;

        HeadDeadline(long millis) {
            deadline = new ConnectionDeadline(millis);
            pause = new ConnectionDeadline(PAUSE * millis);
        }

        @Override
        public void handlerAdded(ChannelHandlerContext ctx) {
            deadline.start(ctx);
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext ctx) {
            deadline.stop();
            pause.stop();
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (message instanceof HttpRequest) {
                underWay++;
                deadline.stop();
                if (!leaving) {
                    pause.stop();
                }
            }
            if (!asked && message instanceof HttpContent part) {
                bodyBytes += part.content().readableBytes();
                if (part instanceof LastHttpContent || bodyBytes > MUCH_BYTES) {
                    asked(ctx);
                }
            }
            ctx.fireChannelRead(message);
        }

        @Override
        public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
            if (!asked && !ResponseParts.isInterim(message)) {
                asked(ctx);
            }
            boolean ends = ResponseParts.isEnd(message) && underWay > 0;
            if (ends) {
                underWay--;
                leaving = true;
                pause.start(ctx);
            }
            var written = ctx.write(message, promise);
            if (ends) {
                written.addListener(_ -> {
                    if (written.isSuccess()) {
                        left();
                    }
                });
            }
        }

        /// The next request, if there is one, has its turn.
        private void left() {
            leaving = false;
            if (underWay > 0) {
                pause.stop();
            }
        }

        private void asked(ChannelHandlerContext ctx) {
            asked = true;
            ConnectionLimit.asked(ctx.channel());
        }
    }

    /// Bounds the time between the head of a request and its end. Confined to the event loop.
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
        private final Supplier<@Nullable HttpRouter> pages;
        private final Queue<FullHttpRequest> waiting = new ArrayDeque<>();
        /// From the end of the client's side on.
        private final ConnectionDeadline lastAnswers;

        private boolean busy;

        RoutingHandler(Supplier<@Nullable HttpRouter> pages, long lastAnswersMillis) {
            super(false);
            this.pages = pages;
            this.lastAnswers = new ConnectionDeadline(lastAnswersMillis);
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof ChannelInputShutdownEvent) {
                lastAnswers.start(ctx);
                GracefulCloseHandler.leave(ctx.channel());
            }
            ctx.fireUserEventTriggered(event);
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext ctx) {
            lastAnswers.stop();
        }

        /// While a page is under way, the connection outlasts the client's side of it. By TLS it never does.
        private void outlastClient(ChannelHandlerContext ctx) {
            if (!TlsState.isOn(ctx.channel())) {
                var _ = ctx.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, busy);
            }
        }

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, FullHttpRequest request) {
            if (waiting.size() >= MAX_PIPELINED) {
                request.release();
                var _ = ctx.close();
                return;
            }
            waiting.add(request);
            next(ctx);
        }

        private void next(ChannelHandlerContext ctx) {
            var request = busy ? null : waiting.poll();
            if (request == null) {
                return;
            }
            busy = true;
            outlastClient(ctx);
            var body = ByteString.copyFrom(request.content().nioBuffer());
            request.release(); // the answer may take its time, or never come
            var malformed = request.decoderResult().cause();
            if (malformed != null) {
                LOG.warning("rejected connection from \"" + Connections.remoteAddress(ctx.channel()) + "\" (error \""
                        + malformed.getMessage() + "\")");
                write(ctx, refusal(malformed), HttpMethod.GET, false);
                return;
            }
            var open = pages.get();
            if (open == null) {
                // A client that hangs up is read though the port isn't open yet.
                var _ = ctx.close();
                return;
            }
            boolean keepAlive = HttpUtil.isKeepAlive(request);
            var uri = request.uri();
            int query = uri.indexOf('?');
            var asked = new Request(
                    request.method().name(),
                    query < 0 ? uri : uri.substring(0, query),
                    query < 0 ? "" : uri.substring(query + 1),
                    request.headers(),
                    body);
            open.serve(asked, reply -> ctx.executor().execute(() -> write(ctx, reply, request.method(), keepAlive)));
        }

        private static Response refusal(Throwable malformed) {
            return switch (malformed) {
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
            // In Go's order: by name, and at the end what the server itself adds.
            var told = new TreeMap<>(reply.headers());
            if (reply.status() != 204 && !reply.contentType().isEmpty()) {
                told.put("Content-Type", reply.contentType());
            }
            told.forEach(headers::set);
            headers.set("Date", now());
            if (reply.status() != 204) {
                headers.set("Content-Length", reply.body().size());
            }
            if (!keepAlive) {
                headers.set("Connection", "close");
            }
            var written = ctx.writeAndFlush(response);
            if (!keepAlive) {
                written.addListener(ChannelFutureListener.CLOSE);
                return; // whatever waits behind is not served any more
            }
            written.addListener(_ -> {
                if (written.isSuccess()) {
                    busy = false;
                    outlastClient(ctx); // not before: an answer that is on its way is not cut off
                    next(ctx);
                }
            });
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            waiting.forEach(ReferenceCountUtil::release);
            waiting.clear();
            ctx.fireChannelInactive();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            var _ = ctx.close(); // the connection broke, or sent what no HTTP is: nobody is left to tell
        }
    }
}
