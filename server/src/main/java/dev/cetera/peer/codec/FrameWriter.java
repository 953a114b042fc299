package dev.cetera.peer.codec;

import dev.cetera.raft.Message;
import io.netty.buffer.ByteBuf;

/// Encodes the messages of one stream as frames. Confined to the stream's event loop.
public interface FrameWriter {
    /// Returns the number of bytes that [#write] would write for `message` as the next message.
    int size(Message message);

    void write(Message message, ByteBuf out);

    /// Writes a link heartbeat, which only shows that the connection is alive.
    void writeHeartbeat(ByteBuf out);
}
