package dev.cetera.peer.codec;

import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.MessageCodec.Decoded;
import io.netty.buffer.ByteBuf;
import java.util.function.Consumer;

/// Decodes the bytes of one stream into messages, however they are fragmented. Memory grows with the bytes received,
/// not with an announced length. Confined to the stream's event loop.
public interface FrameReader {
    /// The maximum frame size, as in etcd.
    int MAX_FRAME_BYTES = 512 << 20;

    /// Consumes all of `in` and passes each completed message to `consumer`.
    void read(ByteBuf in, Consumer<Decoded> consumer) throws MalformedException;

    /// Returns whether the bytes so far end inside a message.
    boolean isInMessage();
}
