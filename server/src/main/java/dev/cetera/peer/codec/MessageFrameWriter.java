package dev.cetera.peer.codec;

import dev.cetera.raft.Message;
import dev.cetera.raftpb.MessageCodec;
import io.netty.buffer.ByteBuf;

/// Encodes the frames of the message stream: `u64be length · message`. Confined to the stream's event loop.
public final class MessageFrameWriter implements FrameWriter {
    @Override
    public int size(Message message) {
        return Math.addExact(Long.BYTES, MessageCodec.size(message));
    }

    @Override
    public void write(Message message, ByteBuf out) {
        int size = MessageCodec.size(message);
        out.writeLong(size);
        writeUnframed(message, size, out);
    }

    /// Writes a message without its length prefix.
    public static void writeUnframed(Message message, int size, ByteBuf out) {
        out.ensureWritable(size);
        MessageCodec.encode(message, out.nioBuffer(out.writerIndex(), size));
        out.writerIndex(out.writerIndex() + size);
    }

    @Override
    public void writeHeartbeat(ByteBuf out) {
        byte[] bytes = MessageCodec.linkHeartbeat();
        out.writeLong(bytes.length).writeBytes(bytes);
    }
}
