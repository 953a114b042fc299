package dev.cetera.http.v2;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.golang.RawText;
import dev.cetera.http.PercentEncoding;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.MemoryBudget;
import dev.cetera.memory.Reservation;
import dev.cetera.net.ConnectionDeadline;
import dev.cetera.net.TlsState;
import dev.cetera.rpc.ClientConnection;
import dev.cetera.tls.CommonName;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/// Serves the v2 API on one connection, one request at a time, and passes all other requests down the pipeline.
/// Confined to the event loop.
public final class V2Handler extends ChannelInboundHandlerAdapter {
    /// The maximum number of body bytes to discard, so that a client that sends its whole request before reading
    /// still gets the error.
    private static final long MAX_DISCARDED_BYTES = 32 << 20;

    /// The number of copies of a body in memory: encoded, decoded, and in the raft entry.
    private static final int BODY_COPIES = 3;

    private final Supplier<@Nullable V2Api> api;
    private final ClientMemory memory;
    private final long timeoutMillis;
    private @Nullable Exchange exchange;

    /// Creates the handler for one connection.
    ///
    /// @param api supplies the API, or null until the member serves clients
    /// @param timeoutMillis the timeout for receiving a body, and for a client that reads nothing
    public V2Handler(Supplier<@Nullable V2Api> api, ClientMemory memory, long timeoutMillis) {
        this.api = api;
        this.memory = memory;
        this.timeoutMillis = timeoutMillis;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof HttpRequest request) {
            cancel();
            if (begin(ctx, request)) {
                return;
            }
        }
        if (exchange != null && message instanceof HttpContent content) {
            try {
                exchange.onContent(content);
            } finally {
                content.release();
            }
        } else {
            ctx.fireChannelRead(message);
        }
    }

    private boolean begin(ChannelHandlerContext ctx, HttpRequest request) {
        var target = request.uri();
        var v2Api = api.get();
        if (v2Api == null
                || !target.startsWith("/v2/")
                || request.decoderResult().isFailure()) {
            return false;
        }
        var parts = target.split("\\?", 2);
        var path = RawText.of(PercentEncoding.decode(bytes(parts[0]), false));
        var route = v2Api.route(path);
        if (route == null) {
            return false;
        }
        exchange = new Exchange(ctx, v2Api, route, request, path, bytes(parts.length > 1 ? parts[1] : ""));
        exchange.begin();
        return true;
    }

    private static ByteString bytes(String latin1) {
        return ByteString.copyFrom(latin1, StandardCharsets.ISO_8859_1);
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (exchange != null) {
            exchange.writer.resume();
        }
        ctx.fireChannelWritabilityChanged();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        cancel();
    }

    private void cancel() {
        if (exchange != null) {
            exchange.release();
            exchange.writer.close();
            exchange = null;
        }
    }

    /// One request, from its headers to the end of its response.
    private final class Exchange {
        private final ChannelHandlerContext ctx;
        private final V2Api v2Api;
        private final V2Api.Route route;
        private final HttpRequest head;
        private final String path;
        private final ByteString query;
        private final ReplyWriter writer;
        private final ConnectionDeadline bodyDeadline = new ConnectionDeadline(timeoutMillis);
        private final MemoryBudget.Account account = memory.requests().open();
        private final Reservation reservation;
        private final long headBytes;
        private ByteString body = ByteString.EMPTY;
        private long discardedBytes;
        private boolean receiving = true;

        Exchange(
                ChannelHandlerContext ctx,
                V2Api v2Api,
                V2Api.Route route,
                HttpRequest head,
                String path,
                ByteString query) {
            this.ctx = ctx;
            this.v2Api = v2Api;
            this.route = route;
            this.head = head;
            this.path = path;
            this.query = query;
            long bytes = (long) BODY_COPIES * head.uri().length();
            for (var header : head.headers()) {
                bytes += ClientMemory.HEADER_BYTES
                        + header.getKey().length()
                        + header.getValue().length();
            }
            this.headBytes = bytes;
            this.writer = new ReplyWriter(ctx, head, memory.streams(), headBytes);
            this.reservation = account.reserve(() -> ctx.executor().execute(() -> reject(Refusal.TOO_MANY_REQUESTS)));
        }

        void begin() {
            bodyDeadline.start(ctx);
            if (HttpUtil.getContentLength(head, 0L) > route.maxBodyBytes()) {
                reject(Refusal.REQUEST_TOO_LARGE);
            } else if (!reserve(0)) {
                reject(Refusal.TOO_MANY_REQUESTS);
            } else if (HttpUtil.is100ContinueExpected(head)) {
                writer.sendContinue();
            }
        }

        private boolean reserve(long bodyBytes) {
            return reservation.growTo(ClientMemory.CALL_BYTES + headBytes + BODY_COPIES * bodyBytes);
        }

        void onContent(HttpContent content) {
            discardedBytes += receiving ? 0 : content.content().readableBytes();
            if (content.decoderResult().isFailure() || discardedBytes > MAX_DISCARDED_BYTES) {
                release();
                var _ = ctx.close();
                return;
            }
            if (receiving) {
                append(content.content());
            }
            if (content instanceof LastHttpContent) {
                bodyDeadline.stop();
                writer.requestEnded();
                if (receiving) {
                    dispatch();
                }
            }
        }

        private void append(ByteBuf part) {
            long size = (long) body.size() + part.readableBytes();
            reservation.onBytesReceived(part.readableBytes());
            if (size > route.maxBodyBytes()) {
                reject(Refusal.REQUEST_TOO_LARGE);
            } else if (!reserve(size)) {
                reject(Refusal.TOO_MANY_REQUESTS);
            } else {
                body = body.concat(ByteString.copyFrom(part.nioBuffer()));
            }
        }

        /// Serves the complete request. The reservation is held until the work ends, because a disconnect does
        /// not cancel it.
        private void dispatch() {
            if (!reservation.detach()) {
                reject(Refusal.TOO_MANY_REQUESTS);
                return;
            }
            var connection = ClientConnection.of(ctx.channel().remoteAddress(), TlsState.session(ctx.channel()));
            var call = new V2Call(head.method().name(), path, query, head.headers(), body, commonName(), connection);
            release();
            var _ = v2Api.serve(route, call).thenAccept(reply -> {
                v2Api.completed(call, reply);
                reservation.release();
                try {
                    ctx.executor().execute(() -> write(reply));
                } catch (RejectedExecutionException _) {
                    // The member has stopped, and its connections are closed.
                }
            });
        }

        private void write(Reply reply) {
            writer.write(reply, () -> v2Api.rejectionReply(route, Refusal.TOO_MANY_REQUESTS));
        }

        private void reject(Refusal error) {
            if (receiving) {
                stopReceiving();
                write(v2Api.rejectionReply(route, error));
            }
        }

        private void stopReceiving() {
            receiving = false;
            body = ByteString.EMPTY;
            reservation.close();
            account.close();
        }

        void release() {
            stopReceiving();
            bodyDeadline.stop();
        }

        /// Returns the common name of the client's leaf certificate. etcd also tries the issuers, which lets
        /// every certificate of a CA act as a user with the CA's name.
        private @Nullable String commonName() {
            var session = v2Api.clientCertAuth() ? TlsState.session(ctx.channel()) : null;
            try {
                return session != null && session.getPeerCertificates()[0] instanceof X509Certificate leaf
                        ? CommonName.of(leaf)
                        : null;
            } catch (SSLPeerUnverifiedException _) {
                return null;
            }
        }
    }
}
