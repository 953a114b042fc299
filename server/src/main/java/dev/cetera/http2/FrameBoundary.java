package dev.cetera.http2;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2RemoteFlowController.FlowControlled;

/// Stands behind data that waits for its turn on a stream, and takes no room itself. Netty puts neighbours into one
/// frame, and this can't be in any. Immutable.
final class FrameBoundary implements FlowControlled {
    static final FrameBoundary HERE = new FrameBoundary();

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
