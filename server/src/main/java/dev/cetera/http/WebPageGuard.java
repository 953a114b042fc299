package dev.cetera.http;

import dev.cetera.net.TlsState;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.HttpRequest;

/// Enforces a [WebPolicy] on a port without CORS. It marks a refused request as malformed, so the handlers that
/// follow pass it to the router, which responds in order and closes the connection. Immutable.
public final class WebPageGuard extends ChannelInboundHandlerAdapter {
    private final WebPolicy policy;

    /// The decoder result of a refused request.
    static final class RefusedException extends Exception {
        private static final long serialVersionUID = 1;

        private final int status;

        RefusedException(Response refusal) {
            super(refusal.body().toStringUtf8().strip(), null, false, false);
            this.status = refusal.status();
        }

        Response response() {
            return Response.error(status, String.valueOf(getMessage()));
        }
    }

    public WebPageGuard(WebPolicy policy) {
        this.policy = policy;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof HttpRequest request && request.decoderResult().isSuccess()) {
            var refusal = policy.refusal(request, TlsState.isEnabled(ctx.channel()));
            if (refusal != null) {
                request.setDecoderResult(DecoderResult.failure(new RefusedException(refusal)));
            }
        }
        ctx.fireChannelRead(message);
    }
}
