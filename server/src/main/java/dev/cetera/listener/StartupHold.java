package dev.cetera.listener;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.cetera.net.ConnectionGate;
import dev.cetera.net.Connections;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.io.IOException;
import java.util.regex.Pattern;

/// Leaves a connection unread while the member starts, and then drops the requests that its client has abandoned. An
/// abandoned write would overwrite what the client has since written at another member.
///
/// The close of a connection follows its request, and behind a large body it arrives only once the body is read. So
/// until the first response, bytes are passed on only after a further read has found no close behind them. That read
/// never waits. A close cannot be told from a half-close, after which only a probe is still served.
///
/// The first handler of its pipeline. Confined to the connection's event loop.
final class StartupHold extends ChannelDuplexHandler {
    /// How far a close is looked for. Line ends and the last chunk may follow the byte that completes a request.
    private static final int LOOKAHEAD_BYTES = 4 << 10;

    /// The same for HTTP/2, whose client may send only 64 KiB of data until the server has responded.
    private static final int HTTP2_LOOKAHEAD_BYTES = 128 << 10;

    /// The request line and the headers of a probe.
    private static final Pattern PROBE =
            Pattern.compile("(?s)(GET|HEAD) /(health|livez|readyz|version)[ ?/].*?\n\r?\n");

    /// The position of the status code in an HTTP/1 response.
    private static final int STATUS_OFFSET = "HTTP/1.1 ".length();

    /// What follows the bytes that have been read.
    private enum Next {
        NOTHING,
        UNKNOWN,
        CLOSE
    }

    /// What has been read and not passed on, from index 0.
    private ByteBuf input = Unpooled.EMPTY_BUFFER;

    private boolean opened;
    private boolean forwarded;
    private boolean responded;

    private StartupHold() {}

    /// Holds a new connection unless the gate is open. Called on its event loop before the first read.
    static void install(ConnectionGate gate, Channel connection) {
        if (gate.isOpen()) {
            return;
        }
        var hold = new StartupHold();
        var ctx = connection.pipeline().addFirst(hold).context(hold);
        connection.config().setAutoRead(false);
        allowHalfClosure(ctx, true);
        gate.whenOpen(connection, () -> hold.open(ctx));
    }

    private static void allowHalfClosure(ChannelHandlerContext ctx, boolean allowed) {
        var _ = ctx.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, allowed);
    }

    private void open(ChannelHandlerContext ctx) {
        if (!ctx.channel().isActive()) {
            return;
        }
        opened = true;
        allowHalfClosure(ctx, false);
        ctx.channel().config().setAutoRead(true);
        forward(ctx);
        ctx.pipeline().fireChannelReadComplete();
    }

    /// Epoll reads a held connection too, once its close has arrived.
    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        var bytes = (ByteBuf) message;
        try {
            writableInput(ctx).writeBytes(bytes);
        } finally {
            bytes.release();
        }
        if (opened) {
            forward(ctx);
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (opened || !(event instanceof ChannelInputShutdownEvent)) {
            ctx.fireUserEventTriggered(event);
        } else if (!keepOnlyProbe()) {
            Connections.abort(ctx.channel());
        }
    }

    /// Resumes with the bytes that were kept back, because the socket may have no more.
    @Override
    public void read(ChannelHandlerContext ctx) {
        ctx.read();
        if (opened && input.isReadable()) {
            ctx.executor().execute(() -> {
                if (input.isReadable() && ctx.channel().config().isAutoRead()) {
                    forward(ctx);
                    ctx.pipeline().fireChannelReadComplete();
                }
            });
        }
    }

    /// Notes the first response, other than `100 Continue`.
    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        responded |= message instanceof ByteBuf bytes
                && bytes.readableBytes() > STATUS_OFFSET
                && bytes.getByte(bytes.readerIndex() + STATUS_OFFSET) != '1';
        var _ = ctx.write(message, promise);
    }

    private void forward(ChannelHandlerContext ctx) {
        var next = responded ? Next.NOTHING : readAhead(ctx);
        if (next == Next.CLOSE) {
            serveOnlyProbe(ctx);
            return;
        }
        boolean hasWaited = forwarded || input.isReadable();
        if (startsHttp2()) {
            ResetStreams.leaveIncomplete(input);
        }
        passOn(ctx, input.readableBytes() - (next == Next.UNKNOWN ? LOOKAHEAD_BYTES : 0));
        if ((responded || !hasWaited) && !input.isReadable() && !ctx.isRemoved()) {
            ctx.pipeline().remove(this);
        }
    }

    private Next readAhead(ChannelHandlerContext ctx) {
        try {
            Next next;
            do {
                next = readLookahead(ctx);
            } while (next == Next.UNKNOWN && startsHttp2() && input.readableBytes() < HTTP2_LOOKAHEAD_BYTES);
            return next;
        } catch (IOException _) {
            return Next.CLOSE; // the connection was reset
        }
    }

    private Next readLookahead(ChannelHandlerContext ctx) throws IOException {
        int remaining = LOOKAHEAD_BYTES;
        while (remaining > 0) {
            int count = Connections.readDelivered(ctx.channel(), writableInput(ctx), remaining);
            if (count <= 0) {
                return count == 0 ? Next.NOTHING : Next.CLOSE;
            }
            remaining -= count;
        }
        return Next.UNKNOWN;
    }

    private boolean startsHttp2() {
        return !forwarded && ProtocolDetector.startsWithPreface(input);
    }

    private ByteBuf writableInput(ChannelHandlerContext ctx) {
        if (input.maxCapacity() == 0) {
            input = ctx.alloc().directBuffer();
        }
        return input;
    }

    private void passOn(ChannelHandlerContext ctx, int length) {
        if (length > 0) {
            var bytes = input;
            input = copy(bytes, length, bytes.readableBytes() - length);
            forwarded = true;
            ctx.fireChannelRead(bytes.writerIndex(length));
        }
    }

    private static ByteBuf copy(ByteBuf bytes, int index, int length) {
        return length == 0 ? Unpooled.EMPTY_BUFFER : bytes.copy(index, length);
    }

    /// Drops all input but a probe at the start of the connection, and returns whether there is one.
    private boolean keepOnlyProbe() {
        var all = input;
        var probe = PROBE.matcher(all.toString(0, Math.min(all.readableBytes(), LOOKAHEAD_BYTES), ISO_8859_1));
        input = copy(all, 0, !forwarded && probe.lookingAt() ? probe.end() : 0);
        all.release();
        return input.isReadable();
    }

    private void serveOnlyProbe(ChannelHandlerContext ctx) {
        if (keepOnlyProbe()) {
            passOn(ctx, input.readableBytes());
        }
        // The router allows half-closure while it serves a request.
        if (ctx.channel().config().getOption(ChannelOption.ALLOW_HALF_CLOSURE)) {
            ctx.fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        } else {
            Connections.abort(ctx.channel());
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        input.release();
        input = Unpooled.EMPTY_BUFFER;
    }
}
