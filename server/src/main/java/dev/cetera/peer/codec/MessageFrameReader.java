package dev.cetera.peer.codec;

import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.MessageCodec;
import dev.cetera.raftpb.MessageCodec.Decoded;
import io.netty.buffer.ByteBuf;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Decodes the frames of [MessageFrameWriter]. Confined to the stream's event loop.
public final class MessageFrameReader implements FrameReader {
    private final FrameAccumulator frameAccumulator = new FrameAccumulator();
    private boolean inMessage;
    private int messageLength;

    public MessageFrameReader() {
        frameAccumulator.expect(Long.BYTES);
    }

    @Override
    public void read(ByteBuf in, Consumer<Decoded> consumer) throws MalformedException {
        for (var decoded = next(in); decoded != null; decoded = next(in)) {
            consumer.accept(decoded);
        }
    }

    /// Returns the next message, or null if `in` ends before it is complete. Reads no bytes beyond the message.
    public @Nullable Decoded next(ByteBuf in) throws MalformedException {
        while (frameAccumulator.fill(in)) {
            if (inMessage) {
                messageLength = frameAccumulator.length();
                var decoded = MessageCodec.decode(frameAccumulator.bytes(), 0, messageLength);
                inMessage = false;
                frameAccumulator.expect(Long.BYTES);
                return decoded;
            }
            long length = frameAccumulator.asLong();
            if (length < 0 || length > MAX_FRAME_BYTES) {
                throw new MalformedException("rafthttp: error limit exceeded");
            }
            frameAccumulator.expect((int) length);
            inMessage = true;
        }
        return null;
    }

    /// Returns the encoded size of the last message.
    public int messageLength() {
        return messageLength;
    }

    @Override
    public boolean isInMessage() {
        return inMessage;
    }
}
