package dev.cetera.peer.codec;

import dev.cetera.raft.Message;
import dev.cetera.raftpb.MessageCodec;
import io.netty.buffer.ByteBuf;

/// Encodes the frames of the append stream. Both ends remember the log position where the last append ended, so an
/// append that continues from there carries only its entries. Confined to the stream's event loop.
///
/// ```
/// 00                                                          link heartbeat
/// 01 · u64be count · count × (u64be size · entry) · u64be commit   entries that continue from the position
/// 02 · u64be size · message                                   any append; it sets the position
/// ```
public final class AppendFrameWriter implements FrameWriter {
    static final int TYPE_HEARTBEAT = 0;
    static final int TYPE_ENTRIES = 1;
    static final int TYPE_MESSAGE = 2;

    private long term;
    private long index;

    @Override
    public int size(Message message) {
        if (message instanceof Message.Append append && isContinuation(append)) {
            long size = 1 + 2L * Long.BYTES;
            for (var entry : append.entries()) {
                size += Long.BYTES + MessageCodec.size(entry);
            }
            return Math.toIntExact(size);
        }
        return Math.addExact(1 + Long.BYTES, MessageCodec.size(message));
    }

    /// Returns whether an append continues from the stream's position. The position has the term of the last
    /// message, not of its last entry, so the compact frame applies only once the log has reached the leader's
    /// term.
    private boolean isContinuation(Message.Append append) {
        return append.prevIndex() == index && append.prevTerm() == term && append.term() == term;
    }

    @Override
    public void write(Message message, ByteBuf out) {
        if (!(message instanceof Message.Append append)) {
            throw new IllegalArgumentException("not an append: " + message);
        }
        if (isContinuation(append)) {
            out.writeByte(TYPE_ENTRIES).writeLong(append.entries().size());
            for (var entry : append.entries()) {
                int size = MessageCodec.size(entry);
                out.writeLong(size).ensureWritable(size);
                MessageCodec.encode(entry, out.nioBuffer(out.writerIndex(), size));
                out.writerIndex(out.writerIndex() + size);
            }
            out.writeLong(append.commit());
        } else {
            int size = MessageCodec.size(append);
            out.writeByte(TYPE_MESSAGE).writeLong(size);
            MessageFrameWriter.writeUnframed(append, size, out);
            term = append.term();
        }
        index = append.lastIndex();
    }

    @Override
    public void writeHeartbeat(ByteBuf out) {
        out.writeByte(TYPE_HEARTBEAT);
    }
}
