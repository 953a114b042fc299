package dev.cetera.proxy.tcp;

import dev.cetera.net.ConnectionLimit;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/// Copies the bytes of one connection to another, and closes the target when the source closes. It stops reading while
/// the target is not writable. Confined to the event loop that both connections share.
final class Relay extends ChannelInboundHandlerAdapter {
    private final Channel target;
    private boolean hasRead;

    Relay(Channel target) {
        this.target = target;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object bytes) {
        if (!hasRead) {
            hasRead = true;
            ConnectionLimit.markActive(ctx.channel());
        }
        var _ = target.write(bytes);
        if (!target.isWritable()) {
            ctx.channel().config().setAutoRead(false);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        target.flush();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (ctx.channel().isWritable()) {
            target.config().setAutoRead(true);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        closeAfterWrites(target);
    }

    static void closeAfterWrites(Channel channel) {
        var _ = channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        var _ = ctx.close(); // a reset by either side is a normal close
    }
}
