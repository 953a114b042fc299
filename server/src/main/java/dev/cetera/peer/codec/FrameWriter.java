package dev.cetera.peer.codec;

import dev.cetera.raft.Message;
import io.netty.buffer.ByteBuf;

/// Encodes the messages of one stream as frames. Confined to the stream's event loop.
public interface FrameWriter {
    /// The bytes that [#write] will take for `message`, if it is the next one.
    int size(Message message);

    void write(Message message, ByteBuf into);

    /// What only says that the connection lives.
    void heartbeat(ByteBuf into);
}
