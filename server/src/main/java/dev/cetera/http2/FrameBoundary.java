package dev.cetera.http2;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2RemoteFlowController.FlowControlled;

/// A zero-size marker in a stream's flow-control queue. Netty merges adjacent data into one frame; the marker cannot be
/// merged, so it forces a frame boundary. Immutable.
final class FrameBoundary implements FlowControlled {
    static final FrameBoundary INSTANCE = new FrameBoundary();

    private FrameBoundary() {}

    @Override
    public int size() {
        return 0;
    }

    @Override
    public void write(ChannelHandlerContext ctx, int allowedBytes) {}

    @Override
    public void writeComplete() {}

    @Override
    public void error(ChannelHandlerContext ctx, Throwable cause) {}

    @Override
    public boolean merge(ChannelHandlerContext ctx, FlowControlled next) {
        return false;
    }
}
