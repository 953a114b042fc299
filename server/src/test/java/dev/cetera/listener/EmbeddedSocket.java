package dev.cetera.listener;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.function.Consumer;

/// The member's end of a link that carries a limited number of bytes. The rest stays in Netty's write buffer. Confined
/// to the test's thread.
final class EmbeddedSocket extends EmbeddedChannel {
    private final Consumer<ByteBuf> receiver;
    private long allowedBytes;

    EmbeddedSocket(Consumer<ByteBuf> receiver) {
        super(DefaultChannelId.newInstance());
        this.receiver = receiver;
        freezeTime();
    }

    /// Sets what the link carries until the next call.
    void allow(long bytes) {
        allowedBytes = bytes;
        unsafe().flush();
    }

    @Override
    protected void doWrite(ChannelOutboundBuffer buffer) {
        while (allowedBytes > 0 && buffer.current() instanceof ByteBuf bytes) {
            int length = (int) Math.min(allowedBytes, bytes.readableBytes());
            allowedBytes -= length;
            receiver.accept(bytes.slice(bytes.readerIndex(), length));
            buffer.removeBytes(length);
        }
    }

    /// Netty calls this after each write, but a real event loop never runs one task within another.
    @Override
    public void runPendingTasks() {}

    /// Runs the tasks that are due, and returns whether there were any.
    boolean runTasks() {
        boolean hasTasks = hasPendingTasks();
        super.runPendingTasks();
        checkException();
        return hasTasks;
    }
}
