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
    public void write(Message message, ByteBuf into) {
        int size = MessageCodec.size(message);
        into.writeLong(size);
        writeBare(message, size, into);
    }

    /// Writes a message without its length prefix.
    public static void writeBare(Message message, int size, ByteBuf into) {
        into.ensureWritable(size);
        MessageCodec.encode(message, into.nioBuffer(into.writerIndex(), size));
        into.writerIndex(into.writerIndex() + size);
    }

    @Override
    public void heartbeat(ByteBuf into) {
        byte[] bytes = MessageCodec.linkHeartbeat();
        into.writeLong(bytes.length).writeBytes(bytes);
    }
}
