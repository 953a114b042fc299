package dev.cetera.http;

import dev.cetera.api.Refusal;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.MemoryBudget;
import dev.cetera.memory.Reservation;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// Reserves memory for the request bodies that are aggregated for the router. A body that does not fit is rejected with
/// 429, and its connection is closed. Requests without a body, such as health checks, are never rejected. Confined to
/// the event loop.
public final class BodyAdmissionHandler extends ChannelInboundHandlerAdapter {
    /// The heap overhead of one chunk of a body.
    private static final long CHUNK_OVERHEAD_BYTES = 128;

    private final MemoryBudget budget;
    private MemoryBudget.@Nullable Account account;
    private @Nullable Reservation reservation;
    private long bodyBytes;
    private boolean rejected;

    public BodyAdmissionHandler(ClientMemory memory) {
        this.budget = memory.requests();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof LastHttpContent) {
            release();
        } else if (!rejected
                && message instanceof HttpContent part
                && !admit(ctx, part.content().readableBytes())) {
            reject(ctx);
        }
        if (rejected) {
            ReferenceCountUtil.release(message);
        } else {
            ctx.fireChannelRead(message);
        }
    }

    private boolean admit(ChannelHandlerContext ctx, int length) {
        if (reservation == null) {
            account = budget.open();
            reservation = account.reserve(() -> ctx.executor().execute(() -> reject(ctx)));
        }
        bodyBytes += CHUNK_OVERHEAD_BYTES + length;
        return reservation.growTo(ClientMemory.CALL_BYTES + bodyBytes);
    }

    private void reject(ChannelHandlerContext ctx) {
        if (reservation == null) {
            return; // the body was completed after its eviction
        }
        rejected = true;
        release();
        var body = Unpooled.copiedBuffer(Refusal.TOO_MANY_REQUESTS.text() + "\n", StandardCharsets.UTF_8);
        var response = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.TOO_MANY_REQUESTS, body);
        response.headers()
                .setInt(HttpHeaderNames.CONTENT_LENGTH, body.readableBytes())
                .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
        var _ = ctx.writeAndFlush(response);
        var _ = ctx.close(); // without waiting for the write, because the client may not read
    }

    private void release() {
        if (reservation != null && account != null) {
            reservation.close();
            account.close();
        }
        reservation = null;
        account = null;
        bodyBytes = 0;
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        release();
    }
}
