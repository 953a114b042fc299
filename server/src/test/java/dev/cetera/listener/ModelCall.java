package dev.cetera.listener;

import static dev.cetera.rpc.DirectConnection.Frames.PREFIX_BYTES;

import dev.cetera.listener.ModelConnection.Library;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.io.ByteArrayOutputStream;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A call on a [ModelConnection], and the application that reads its messages one at a time. Positions count the bytes
/// of the stream. Confined to the test's thread.
final class ModelCall {
    static final String OPEN = "open";
    static final String OK = "ok";
    static final String RESET = "reset";

    private final ModelConnection connection;
    private final int id;

    /// The ends of the unread messages whose prefixes have arrived.
    private final Queue<Long> messageEnds = new ArrayDeque<>();

    private String outcome = OPEN;
    private long receivedPosition;
    private long prefixPosition;
    private int declaredBytes;
    private long windowEnd;
    private long readPosition;
    private int messageCount;

    private long bytesPerSecond = ModelConnection.UNLIMITED;

    /// What the application can still process in this tick. It reads only while this is positive.
    private long creditBytes;

    private boolean putsAfterEachMessage;
    private @Nullable ModelCall awaitedCall;
    private @Nullable Consumer<byte[]> messageListener;
    private final ByteArrayOutputStream message = new ByteArrayOutputStream();

    ModelCall(ModelConnection connection, int id) {
        this.connection = connection;
        this.id = id;
        this.windowEnd = connection.library.windowBytes;
    }

    ModelCall readAt(long newBytesPerSecond) {
        bytesPerSecond = newBytesPerSecond;
        return this;
    }

    ModelCall readAfter(ModelCall other) {
        awaitedCall = other;
        return this;
    }

    /// Waits for a put on the same connection before it reads on.
    ModelCall putAfterEachMessage() {
        putsAfterEachMessage = true;
        return this;
    }

    /// Passes on each message that arrives from now on, for which the stream must be between two messages.
    ModelCall onMessage(Consumer<byte[]> listener) {
        messageListener = listener;
        return this;
    }

    void cancel() {
        connection.cancel(id);
    }

    String outcome() {
        return outcome;
    }

    boolean hasEnded() {
        return !outcome.equals(OPEN);
    }

    int messageCount() {
        return messageCount;
    }

    long receivedBytes() {
        return receivedPosition;
    }

    void onData(ByteBuf data) {
        while (data.isReadable()) {
            if (receivedPosition < prefixPosition) {
                int length = (int) Math.min(data.readableBytes(), prefixPosition - receivedPosition);
                receivedPosition += length;
                onContent(data.readSlice(length));
            } else {
                declaredBytes = (declaredBytes << 8) | data.readUnsignedByte();
                if (++receivedPosition == prefixPosition + PREFIX_BYTES) {
                    prefixPosition = receivedPosition + declaredBytes;
                    messageEnds.add(prefixPosition);
                }
            }
        }
    }

    private void onContent(ByteBuf content) {
        if (messageListener != null) {
            message.writeBytes(ByteBufUtil.getBytes(content));
            if (receivedPosition == prefixPosition) {
                messageListener.accept(message.toByteArray());
                message.reset();
            }
        }
    }

    void onEnd(String newOutcome) {
        if (!hasEnded()) {
            outcome = newOutcome.equals(OK) && receivedPosition != prefixPosition ? "truncated" : newOutcome;
        }
    }

    void tick() {
        creditBytes = Math.min(0, creditBytes) + bytesPerSecond * EmbeddedFrontEnd.TICK_MILLIS / 1000;
    }

    void read() {
        while (creditBytes > 0 && !messageEnds.isEmpty() && (awaitedCall == null || awaitedCall.hasEnded())) {
            long end = messageEnds.element();
            long fullWindowEnd = Math.min(end, receivedPosition) + connection.library.windowBytes;
            if (fullWindowEnd - windowEnd >= connection.library.minUpdateBytes) {
                widenWindowTo(fullWindowEnd);
            }
            if (connection.library == Library.GRPC_GO) {
                widenWindowTo(end);
            }
            if (end > receivedPosition) {
                return;
            }
            creditBytes -= end - readPosition;
            readPosition = messageEnds.remove();
            messageCount++;
            if (putsAfterEachMessage) {
                awaitedCall = connection.put();
            }
        }
    }

    private void widenWindowTo(long position) {
        if (position > windowEnd && !hasEnded()) {
            connection.updateWindow(id, (int) (position - windowEnd));
            windowEnd = position;
        }
    }
}
