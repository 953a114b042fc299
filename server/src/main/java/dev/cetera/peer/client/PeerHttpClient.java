package dev.cetera.peer.client;

import com.google.protobuf.ByteString;
import dev.cetera.net.EventLoops;
import dev.cetera.node.spi.PeerException;
import dev.cetera.tls.ClientTls;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpVersion;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Sends HTTP/1.1 requests to peers over pooled connections. One deadline per request covers everything from the
/// name lookup to the last byte of the response. The client never offers another protocol.
///
/// The JDK's client does not fit: it has its own threads, and its deadline ends with the response headers.
///
/// Confined to its event loop, except [#execute], [#get] and [#close], which are thread-safe. No method blocks, and
/// futures and callbacks complete on the event loop.
public final class PeerHttpClient implements AutoCloseable {
    private static final String STOPPING = "the member is stopping";

    /// The idle timeout, which is below the 5 s after which etcd closes an idle connection.
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(4);

    /// The size limit of responses to raft messages and probes, which are one line of text.
    private static final int MAX_RAFT_RESPONSE = 64 * 1024;

    private final Dialer dialer;
    private final EventLoop loop;
    private final long idleNanos;
    private final Map<PeerUrl, ConnectionPool> pools = new HashMap<>();
    private volatile boolean closed;
    private volatile long memberId;

    /// A request that is safe to send twice. Immutable.
    ///
    /// @param url         the peer, without a path: `http://host:port`
    /// @param contentType empty if there is no body
    /// @param clusterId   sent as a header unless 0
    /// @param maxResponseBytes the limit of the response body in bytes; a longer body fails the call
    /// @param timeoutNanos       the timeout of the whole call
    /// @param headers     further headers
    record Call(
            HttpMethod method,
            String url,
            String path,
            String contentType,
            ByteString body,
            long clusterId,
            int maxResponseBytes,
            long timeoutNanos,
            Map<String, String> headers) {
        /// Creates a call without further headers.
        Call(
                HttpMethod method,
                String url,
                String path,
                String contentType,
                ByteString body,
                long clusterId,
                int maxResponseBytes,
                long timeoutNanos) {
            this(method, url, path, contentType, body, clusterId, maxResponseBytes, timeoutNanos, Map.of());
        }

        /// Returns a failure in Go's format: `Get http://host:port/path: why`.
        private PeerException failure(String reason) {
            var name = method.name();
            return new PeerException(
                    name.charAt(0) + name.substring(1).toLowerCase(Locale.ROOT) + " " + url + path + ": " + reason);
        }

        private FullHttpRequest toRequest(PeerUrl peerUrl, long senderId) {
            var request = new DefaultFullHttpRequest(
                    HttpVersion.HTTP_1_1, method, path, Unpooled.wrappedBuffer(body.asReadOnlyByteBuffer()));
            var headers = request.headers().set("Host", peerUrl.address()).set("User-Agent", "Cetera");
            if (!contentType.isEmpty()) {
                headers.set("Content-Type", contentType);
            }
            this.headers.forEach(headers::set);
            if (senderId != 0) {
                headers.set("X-Server-From", Long.toHexString(senderId));
            }
            if (clusterId != 0) {
                headers.set("X-Etcd-Cluster-Id", Long.toHexString(clusterId));
            }
            if (!body.isEmpty() || method.equals(HttpMethod.POST)) {
                headers.set("Content-Length", body.size());
            }
            return request;
        }
    }

    /// The result of a request.
    public sealed interface Outcome permits Response, Failure {}

    /// A complete response, with any status.
    public record Response(int status, HttpHeaders headers, ByteString body) implements Outcome {
        /// Returns the body as UTF-8 text.
        public String text() {
            return body.toStringUtf8();
        }
    }

    /// A request that got no complete response. The peer may still have received it.
    public record Failure(String reason) implements Outcome {}

    /// Creates a client whose connections all run on `loop`.
    ///
    /// @param idleNanos how long an idle connection is kept; must be below the peer's idle timeout
    public PeerHttpClient(Dialer dialer, EventLoop loop, long idleNanos) {
        this.dialer = dialer;
        this.loop = loop;
        this.idleNanos = idleNanos;
    }

    /// Creates a client that looks each name up on a virtual thread.
    ///
    /// @param dialTimeoutNanos the connect timeout
    PeerHttpClient(EventLoops eventLoops, ClientTls tls, long dialTimeoutNanos, AddressResolver addressResolver) {
        this(
                new Dialer(
                        eventLoops,
                        tls,
                        dialTimeoutNanos,
                        addressResolver,
                        lookup -> Thread.ofVirtual().name("resolve-peer").start(lookup)),
                eventLoops.peerLoops().next(),
                IDLE_NANOS);
    }

    /// Sets the member ID that [#execute] sends in `X-Server-From`. Thread-safe.
    void identifyAs(long sender) {
        memberId = sender;
    }

    /// Sends a GET request as [#execute] does.
    ///
    /// @param url the server, without a path
    public CompletableFuture<Response> get(String url, String path, int maxResponseBytes, Duration timeout) {
        return execute(
                new Call(HttpMethod.GET, url, path, "", ByteString.EMPTY, 0, maxResponseBytes, timeout.toNanos()));
    }

    /// Sends a call, and retries it once if a reused connection closes before the response begins. The future fails
    /// only with a [PeerException], whose message begins with the method and the URL.
    CompletableFuture<Response> execute(Call call) {
        var peerUrl = PeerUrl.parse(call.url());
        if (peerUrl == null) {
            return CompletableFuture.failedFuture(call.failure("parse " + call.url() + ": invalid URL"));
        }
        var result = new CompletableFuture<Response>();
        Consumer<Outcome> callback = outcome -> {
            switch (outcome) {
                case Response response -> result.complete(response);
                case Failure(String reason) -> result.completeExceptionally(call.failure(reason));
            }
        };
        try {
            loop.execute(() -> send(
                    peerUrl,
                    new PendingRequest(
                            call.toRequest(peerUrl, memberId),
                            call.maxResponseBytes(),
                            /* retryable= */ true,
                            callback),
                    call.timeoutNanos(),
                    "context deadline exceeded"));
        } catch (RejectedExecutionException e) {
            callback.accept(new Failure(STOPPING));
        }
        return result;
    }

    /// Sends a request at most once, as raft messages require, and releases it. Must be called on the event loop.
    ///
    /// @param timeoutNanos    the timeout of the whole request
    /// @param callback called once; it may send the next request
    public void sendOnce(PeerUrl peerUrl, FullHttpRequest request, long timeoutNanos, Consumer<Outcome> callback) {
        send(
                peerUrl,
                new PendingRequest(request, MAX_RAFT_RESPONSE, /* retryable= */ false, callback),
                timeoutNanos,
                "i/o timeout");
    }

    private void send(PeerUrl peerUrl, PendingRequest request, long timeoutNanos, String timeoutMessage) {
        if (closed) {
            request.fail(STOPPING);
            return;
        }
        var pool = pools.computeIfAbsent(peerUrl, _ -> new ConnectionPool(dialer, loop, peerUrl, idleNanos));
        request.deadline = loop.schedule(() -> pool.abort(request, timeoutMessage), timeoutNanos, TimeUnit.NANOSECONDS);
        pool.submit(request);
    }

    /// Fails the requests in flight and closes the connections. Idempotent.
    @Override
    public void close() {
        closed = true;
        if (loop.inEventLoop()) {
            List.copyOf(pools.values()).forEach(pool -> pool.close(STOPPING));
            return;
        }
        try {
            loop.execute(this::close);
        } catch (RejectedExecutionException e) {
            // An event loop closes its channels when it shuts down.
            assert loop.isShuttingDown();
        }
    }
}
