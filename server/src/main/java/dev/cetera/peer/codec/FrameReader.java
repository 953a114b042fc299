package dev.cetera.peer.codec;

import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.MessageCodec.Decoded;
import io.netty.buffer.ByteBuf;
import java.util.function.Consumer;

/// Decodes the bytes of one stream into messages, however they are fragmented. Memory grows with the bytes received,
/// not with an announced length. Confined to the stream's event loop.
public interface FrameReader {
    /// Longest frame, as in etcd.
    int MAX_FRAME = 512 << 20;

    /// Takes all of `in` and hands over each message that is complete by that.
    void read(ByteBuf in, Consumer<Decoded> each) throws MalformedException;
}
