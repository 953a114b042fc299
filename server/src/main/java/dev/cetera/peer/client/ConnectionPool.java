package dev.cetera.peer.client;

import com.google.protobuf.ByteString;
import dev.cetera.http.ResponseParts;
import dev.cetera.tls.HandshakeErrors;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.concurrent.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/// The connections to one peer URL. A request takes an idle connection if there is one. Otherwise it waits in a
/// bounded FIFO queue, while the pool dials up to its connection limit.
///
/// Netty's `FixedChannelPool` does not fit: it connects through one `Bootstrap` rather than a [Dialer], does not
/// expire idle channels, and keeps cancelled acquisitions in its queue.
///
/// Confined to its event loop.
final class ConnectionPool {
    /// The connection limit. A request can block in the peer (a renewal of an expired lease waits for its
    /// revocation), and a few such requests must not stall the rest.
    private static final int MAX_CONNECTIONS = 64;

    private static final int MAX_WAITING = 4096;
    private static final int MAX_LINE = 4096;
    private static final int MAX_HEADERS = 16 * 1024;
    private static final int MAX_CHUNK = 64 * 1024;

    private final Dialer dialer;
    private final EventLoop loop;
    private final PeerUrl url;
    private final long idleNanos;
    private final Set<Connection> openConnections = new HashSet<>();
    private final Deque<Connection> idleConnections = new ArrayDeque<>();
    private final Queue<PendingRequest> waitingRequests = new ArrayDeque<>();
    private int pendingDials;
    private boolean closed;

    ConnectionPool(Dialer dialer, EventLoop loop, PeerUrl url, long idleNanos) {
        this.dialer = dialer;
        this.loop = loop;
        this.url = url;
        this.idleNanos = idleNanos;
    }

    void submit(PendingRequest request) {
        // The idle timer runs late on a stalled event loop, and a closed channel reports that asynchronously.
        while (!idleConnections.isEmpty() && !idleConnections.getLast().isReusable()) {
            idleConnections.removeLast().close();
        }
        if (!idleConnections.isEmpty()) {
            idleConnections.removeLast().send(request);
        } else if (waitingRequests.size() >= MAX_WAITING) {
            request.fail("too many requests are queued for " + url.address());
        } else {
            waitingRequests.add(request);
            dialForWaiting();
        }
    }

    /// Fails a request. Its connection is closed, or a late response would be matched to the next request.
    void abort(PendingRequest request, String reason) {
        waitingRequests.remove(request);
        openConnections.stream()
                .filter(connection -> request.equals(connection.request))
                .findAny()
                .ifPresent(connection -> connection.abort(reason));
        request.fail(reason);
    }

    void close(String reason) {
        closed = true;
        failWaiting(waitingRequests.size(), reason);
        List.copyOf(openConnections).forEach(connection -> connection.abort(reason));
    }

    private void dialForWaiting() {
        while (!closed
                && pendingDials < waitingRequests.size()
                && pendingDials + openConnections.size() < MAX_CONNECTIONS) {
            pendingDials++;
            var dial = dialer.dial(
                    loop,
                    url,
                    channel -> channel.pipeline()
                            .addLast(new HttpClientCodec(MAX_LINE, MAX_HEADERS, MAX_CHUNK), new Connection(channel)));
            var _ = dial.addListener(_ -> onDialComplete(dial));
        }
    }

    private void onDialComplete(Future<Channel> dial) {
        pendingDials--;
        var connection = dial.isSuccess() ? dial.getNow().pipeline().get(Connection.class) : null;
        if (connection == null || !connection.channel.isActive()) {
            // With no connection open, every queued request would fail in the same way.
            failWaiting(
                    openConnections.isEmpty() ? waitingRequests.size() : 1,
                    dial.isSuccess() ? "EOF" : String.valueOf(dial.cause().getMessage()));
        } else if (closed) {
            connection.close();
        } else {
            openConnections.add(connection);
            release(connection);
        }
    }

    /// Fails the first `count` queued requests. Dequeues them all first, because a callback may submit a new request.
    private void failWaiting(int count, String reason) {
        var failedRequests = new ArrayList<PendingRequest>();
        while (failedRequests.size() < count && !waitingRequests.isEmpty()) {
            failedRequests.add(waitingRequests.remove());
        }
        failedRequests.forEach(request -> request.fail(reason));
    }

    private void release(Connection connection) {
        var nextRequest = waitingRequests.poll();
        if (nextRequest != null) {
            connection.send(nextRequest);
        } else {
            idleConnections.addLast(connection);
            connection.startIdleTimer();
        }
    }

    /// One connection, which carries one request at a time.
    private final class Connection extends SimpleChannelInboundHandler<HttpObject> {
        private final Channel channel;
        private @Nullable PendingRequest request;
        private @Nullable HttpResponse head;
        private ByteString body = ByteString.EMPTY;
        private @Nullable Future<?> idleTimer;
        private long idleSinceNanos;
        private boolean reused;
        private String closeReason = "EOF";

        Connection(Channel channel) {
            this.channel = channel;
        }

        void send(PendingRequest nextRequest) {
            stopIdleTimer();
            request = nextRequest;
            head = null;
            var _ = channel.writeAndFlush(nextRequest.message.retainedDuplicate())
                    .addListener(writeFuture -> {
                        if (!writeFuture.isSuccess()) {
                            closeReason = "write: " + writeFuture.cause().getMessage();
                            close();
                        }
                    });
        }

        boolean isReusable() {
            return channel.isActive() && System.nanoTime() - idleSinceNanos < idleNanos;
        }

        void startIdleTimer() {
            idleSinceNanos = System.nanoTime();
            idleTimer = loop.schedule(this::close, idleNanos, TimeUnit.NANOSECONDS);
        }

        private void stopIdleTimer() {
            if (idleTimer != null) {
                idleTimer.cancel(false);
            }
        }

        /// Closes the connection and fails its request without a retry.
        void abort(String reason) {
            var abortedRequest = request;
            request = null;
            close();
            if (abortedRequest != null) {
                abortedRequest.fail(reason);
            }
        }

        void close() {
            var _ = channel.close();
        }

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, HttpObject part) {
            var currentRequest = request;
            if (currentRequest == null || part.decoderResult().isFailure()) {
                closeReason = "malformed HTTP response";
                close();
                return;
            }
            if (part instanceof HttpResponse response && !ResponseParts.isInterim(response)) {
                head = response;
            }
            if (head != null && part instanceof HttpContent content) {
                read(currentRequest, head, content);
            }
        }

        private void read(PendingRequest currentRequest, HttpResponse responseHead, HttpContent content) {
            if (content.content().readableBytes() > currentRequest.maxResponseBytes - body.size()) {
                abort("the response is larger than " + currentRequest.maxResponseBytes + " bytes");
                return;
            }
            body = body.concat(ByteString.copyFrom(ByteBufUtil.getBytes(content.content())));
            if (content instanceof LastHttpContent) {
                var response = new PeerHttpClient.Response(responseHead.status().code(), responseHead.headers(), body);
                request = null;
                body = ByteString.EMPTY;
                reused = true;
                if (HttpUtil.isKeepAlive(responseHead) && channel.isActive()) {
                    release(this);
                } else {
                    close();
                }
                currentRequest.complete(response);
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            stopIdleTimer();
            openConnections.remove(this);
            idleConnections.remove(this);
            var interruptedRequest = request;
            request = null;
            if (interruptedRequest != null && interruptedRequest.retryable && reused && head == null) {
                // The peer may have closed the idle connection just as the request was written.
                interruptedRequest.retryable = false;
                waitingRequests.add(interruptedRequest);
            } else if (interruptedRequest != null) {
                interruptedRequest.fail(closeReason);
            }
            dialForWaiting();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            closeReason = cause instanceof DecoderException && cause.getCause() instanceof SSLException sslError
                    ? HandshakeErrors.of(sslError)
                    : "read tcp " + url.address() + ": " + cause.getMessage();
            close();
        }
    }
}
