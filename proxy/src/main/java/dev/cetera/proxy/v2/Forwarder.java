package dev.cetera.proxy.v2;

import dev.cetera.golang.GoJson;
import dev.cetera.peer.client.PeerUrl;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.handler.timeout.WriteTimeoutHandler;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Forwards the requests of one client connection, one at a time, over one connection to a member, and relays each
/// response as it arrives. It stops reading from the member while the client is not reading, and closes the member
/// connection when the client disconnects, which cancels a watch.
///
/// A request is retried on the next member only if it is a read or definitely had no effect, so no write is applied
/// twice. Confined to the event loop, which both connections share.
final class Forwarder {
    private static final List<String> HOP_BY_HOP = List.of(
            "connection",
            "keep-alive",
            "proxy-authenticate",
            "proxy-authorization",
            "te",
            "trailer",
            "transfer-encoding",
            "upgrade",
            "expect");
    private static final HttpResponseStatus LOOP_DETECTED = new HttpResponseStatus(508, "Loop Detected");
    private static final int MAX_UNSENT_BYTES = 64 << 10;

    /// The heap overhead of one relayed chunk, excluding its content.
    private static final int CHUNK_OVERHEAD_BYTES = 128;

    /// Well below a member's idle timeout, so that a write cannot race with the member closing the connection.
    private static final long MAX_IDLE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final ProxyContext proxy;
    private final ChannelHandlerContext client;
    private final Runnable onBodyReleased;

    /// Null between requests.
    private @Nullable Exchange exchange;

    /// Null unless there is a usable connection.
    private @Nullable MemberConnection member;

    private long unsentBytes;

    /// One request and the state of its response.
    private static final class Exchange {
        final HttpRequest head;
        final Queue<PeerUrl> untriedUrls;
        final int endpointCount;
        final long startNanos = System.nanoTime();
        ByteBuf body;
        boolean keepAlive;
        boolean responding;

        Exchange(HttpRequest head, ByteBuf body, List<PeerUrl> candidates) {
            this.head = head;
            this.body = body;
            this.untriedUrls = new ArrayDeque<>(candidates);
            this.endpointCount = candidates.size();
            this.keepAlive = HttpUtil.isKeepAlive(head);
        }

        String method() {
            return head.method().name();
        }

        boolean isRead() {
            return head.method().equals(HttpMethod.GET) || head.method().equals(HttpMethod.HEAD);
        }
    }

    /// @param onBodyReleased called when the current request's body has been released
    Forwarder(ProxyContext proxy, ChannelHandlerContext client, Runnable onBodyReleased) {
        this.proxy = proxy;
        this.client = client;
        this.onBodyReleased = onBodyReleased;
    }

    /// @param body an unpooled heap buffer
    void forward(HttpRequest head, ByteBuf body) {
        var current = new Exchange(head, body, proxy.director().candidates());
        exchange = current;
        if (proxy.readOnly() && !head.method().equals(HttpMethod.GET)) {
            fail(current, HttpResponseStatus.NOT_IMPLEMENTED, "");
            return;
        }
        proxy.metrics().recordReceived(current.method());
        if (head.headers().containsValue("Via", proxy.via(), false)) {
            fail(current, LOOP_DETECTED, "httpproxy: a member's client URL leads back to this proxy");
        } else if (current.endpointCount == 0) {
            proxy.metrics().recordDropped(current.method(), "zero_endpoints");
            fail(current, HttpResponseStatus.SERVICE_UNAVAILABLE, "httpproxy: zero endpoints currently available");
        } else {
            tryNext(current);
        }
    }

    private void tryNext(Exchange current) {
        var url = current.untriedUrls.poll();
        if (url == null) {
            proxy.metrics().recordDropped(current.method(), "failed_getting_response");
            fail(
                    current,
                    HttpResponseStatus.BAD_GATEWAY,
                    "httpproxy: unable to get response from " + current.endpointCount + " endpoint(s)");
            return;
        }
        if (member != null && member.url.equals(url) && System.nanoTime() - member.idleSinceNanos < MAX_IDLE_NANOS) {
            member.send(current);
            return;
        }
        disconnect();
        var dial = proxy.dialer().dial(client.channel().eventLoop(), url, _ -> {});
        var _ = dial.addListener(_ -> {
            if (exchange != current) {
                if (dial.isSuccess()) {
                    var _ = dial.getNow().close();
                }
            } else if (dial.isSuccess()) {
                member = new MemberConnection(url, dial.getNow());
                member.send(current);
            } else {
                proxy.metrics().recordDropped(current.method(), "failed_sending_request");
                proxy.director().markFailed(url, String.valueOf(dial.cause().getMessage()));
                tryNext(current);
            }
        });
    }

    private void fail(Exchange current, HttpResponseStatus status, String message) {
        exchange = null;
        onBodyReleased.run();
        respond(client, status, message, current.keepAlive);
    }

    /// Sends a response generated by the proxy itself.
    ///
    /// @param message empty for no body
    static void respond(ChannelHandlerContext client, HttpResponseStatus status, String message, boolean keepAlive) {
        var json = message.isEmpty() ? "" : "{\"message\":" + GoJson.quote(message) + "}";
        var response = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1, status, Unpooled.copiedBuffer(json, StandardCharsets.UTF_8));
        if (!json.isEmpty()) {
            response.headers().set("Content-Type", "application/json");
        }
        response.headers().setInt("Content-Length", response.content().readableBytes());
        HttpUtil.setKeepAlive(response, keepAlive);
        var writeFuture = client.writeAndFlush(response);
        if (!keepAlive) {
            var _ = writeFuture.addListener(ChannelFutureListener.CLOSE);
        }
    }

    private static void copyEndToEndHeaders(HttpHeaders from, HttpHeaders to) {
        to.add(from);
        HOP_BY_HOP.forEach(to::remove);
    }

    private void disconnect() {
        var previous = member;
        member = null;
        if (previous != null) {
            var _ = previous.channel.close();
        }
    }

    /// Called when the client has disconnected.
    void close() {
        exchange = null;
        disconnect();
    }

    /// A connection to a member. It ignores all events once it is no longer [#member].
    private final class MemberConnection extends SimpleChannelInboundHandler<HttpObject> {
        private final PeerUrl url;
        private final Channel channel;
        private long idleSinceNanos;
        private boolean reusable;
        private boolean isInformational;

        MemberConnection(PeerUrl url, Channel channel) {
            this.url = url;
            this.channel = channel;
            channel.pipeline()
                    .addLast(new IdleStateHandler(0, 0, proxy.readTimeout().toNanos(), TimeUnit.NANOSECONDS))
                    .addLast(new WriteTimeoutHandler(proxy.writeTimeout().toNanos(), TimeUnit.NANOSECONDS))
                    .addLast(new HttpClientCodec())
                    .addLast(this);
        }

        void send(Exchange current) {
            var request = new DefaultFullHttpRequest(
                    HttpVersion.HTTP_1_1, current.head.method(), current.head.uri(), current.body.retainedDuplicate());
            var headers = request.headers();
            copyEndToEndHeaders(current.head.headers(), headers);
            headers.set("Host", url.address()).setInt("Content-Length", current.body.readableBytes());
            // The proxy's policy has admitted the page. The member would compare its origin with the new Host.
            headers.remove("Origin").remove("Sec-Fetch-Site");
            headers.add("Via", proxy.via()); // also keeps the member from taking the request for a local one
            if (client.channel().remoteAddress() instanceof InetSocketAddress remote) {
                var hops = new ArrayList<>(headers.getAll("X-Forwarded-For"));
                hops.add(remote.getAddress().getHostAddress());
                headers.set("X-Forwarded-For", String.join(", ", hops));
            }
            var _ = channel.writeAndFlush(request).addListener(writeFuture -> {
                if (!writeFuture.isSuccess()) {
                    onConnectionLost("cannot send the request");
                }
            });
        }

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, HttpObject part) {
            var current = exchange;
            if (member != this) {
                return;
            }
            if (current == null || part.decoderResult().isFailure()) {
                onConnectionLost("malformed response");
            } else if (part instanceof HttpResponse head) {
                isInformational = head.status().codeClass() == HttpStatusClass.INFORMATIONAL;
                if (head.status().code() == LOOP_DETECTED.code()) {
                    disconnect();
                    proxy.director().markFailed(url, "it leads back to this proxy");
                    tryNext(current);
                } else if (!isInformational) {
                    relayHead(current, head);
                }
            } else if (!isInformational && part instanceof HttpContent content) {
                relay(current, content);
            }
        }

        private void relayHead(Exchange current, HttpResponse head) {
            current.responding = true;
            current.body = Unpooled.EMPTY_BUFFER;
            onBodyReleased.run();
            reusable = HttpUtil.isKeepAlive(head);
            proxy.metrics()
                    .recordHandled(current.method(), head.status().code(), System.nanoTime() - current.startNanos);
            var response = new DefaultHttpResponse(HttpVersion.HTTP_1_1, head.status());
            copyEndToEndHeaders(head.headers(), response.headers());
            boolean hasBody = !current.head.method().equals(HttpMethod.HEAD)
                    && !head.status().equals(HttpResponseStatus.NO_CONTENT)
                    && !head.status().equals(HttpResponseStatus.NOT_MODIFIED);
            if (hasBody && !HttpUtil.isContentLengthSet(response)) {
                boolean chunked = current.head.protocolVersion().equals(HttpVersion.HTTP_1_1);
                HttpUtil.setTransferEncodingChunked(response, chunked);
                current.keepAlive &= chunked;
            }
            HttpUtil.setKeepAlive(response, current.keepAlive);
            var _ = client.write(response);
        }

        private void relay(Exchange current, HttpContent content) {
            long bytes = CHUNK_OVERHEAD_BYTES + (long) content.content().readableBytes();
            boolean isLast = content instanceof LastHttpContent;
            unsentBytes += bytes;
            channel.config().setAutoRead(unsentBytes < MAX_UNSENT_BYTES);
            if (isLast) {
                exchange = null;
                idleSinceNanos = System.nanoTime();
                if (!reusable) {
                    disconnect();
                }
            }
            var _ = client.write(content.retain()).addListener(writeFuture -> {
                unsentBytes -= bytes;
                if (!writeFuture.isSuccess() || (isLast && !current.keepAlive)) {
                    var _ = client.close();
                } else if (unsentBytes < MAX_UNSENT_BYTES) {
                    channel.config().setAutoRead(true);
                }
            });
            if (isLast) {
                client.flush();
            }
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext ctx) {
            client.flush();
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof IdleStateEvent && channel.config().isAutoRead()) {
                onConnectionLost("i/o timeout");
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            onConnectionLost("connection closed");
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            onConnectionLost(cause.toString());
        }

        private void onConnectionLost(String reason) {
            if (member != this) {
                return;
            }
            disconnect();
            var current = exchange;
            if (current == null) {
                return;
            }
            if (current.responding) {
                client.flush();
                var _ = client.close(); // the client must not mistake a truncated response for a complete one
                return;
            }
            proxy.director().markFailed(url, reason);
            if (!current.isRead()) {
                current.untriedUrls.clear();
            }
            tryNext(current);
        }
    }
}
