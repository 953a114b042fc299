package dev.cetera.raftpb;

import dev.cetera.raft.Entry;
import dev.cetera.raft.Message;
import java.nio.ByteBuffer;
import java.util.List;

/// Encodes and decodes raft messages in the raftpb format.
///
/// Encoding produces the same bytes as etcd 3.3, including the empty snapshot. Decoding accepts the output of any
/// release, with missing or unknown fields. It rejects what no correct member sends: a wrong wire type, an out-of-range
/// index or term, non-consecutive entries, or a zero ID. A decoded message is therefore internally consistent, and raft
/// validates it against the current state. Allocation is proportional to the input size.
public final class MessageCodec {
    private static final byte[] LINK_HEARTBEAT = {
        0x08, 0x08, 0x10, 0, 0x18, 0, 0x20, 0, 0x28, 0, 0x30, 0, 0x40, 0, // MsgHeartbeat with all fields zero
        0x4a, 0x08, 0x12, 0x06, 0x0a, 0, 0x10, 0, 0x18, 0, // the empty snapshot
        0x50, 0, 0x58, 0
    };

    private MessageCodec() {}

    /// The result of decoding a message.
    public sealed interface Decoded {
        /// A decoded message to pass to raft.
        record RaftMessage(Message message) implements Decoded {}

        /// A transport keepalive: a heartbeat whose sender and recipient are both 0.
        record LinkHeartbeat() implements Decoded {}

        /// A message of a local-only or unknown type.
        ///
        /// @param type the unsigned value from the wire
        record Ignored(long type, long to, long from) implements Decoded {}
    }

    /// Returns the number of bytes that [#encode(Message, ByteBuffer)] writes.
    ///
    /// @throws ArithmeticException if the size exceeds 2 GiB
    public static int size(Message message) {
        return MessageEncoder.of(message).size();
    }

    /// Writes a message. `out` must have [#size] bytes remaining.
    public static void encode(Message message, ByteBuffer out) {
        MessageEncoder.of(message).write(out);
    }

    public static byte[] encode(Message message) {
        var encoder = MessageEncoder.of(message);
        var bytes = ByteBuffer.allocate(encoder.size());
        encoder.write(bytes);
        return bytes.array();
    }

    /// Returns the encoding of a [Decoded.LinkHeartbeat].
    public static byte[] linkHeartbeat() {
        return LINK_HEARTBEAT.clone();
    }

    /// Returns the number of bytes that [#encode(Entry, ByteBuffer)] writes.
    public static int size(Entry entry) {
        return MessageEncoder.size(entry);
    }

    /// Writes a single entry. `out` must have [#size(Entry)] bytes remaining.
    public static void encode(Entry entry, ByteBuffer out) {
        MessageEncoder.write(entry, out);
    }

    public static Decoded decode(byte[] bytes) throws MalformedException {
        return decode(bytes, 0, bytes.length);
    }

    public static Decoded decode(byte[] bytes, int offset, int length) throws MalformedException {
        return new MessageDecoder(new ProtoReader("Message", bytes, offset, length)).result();
    }

    /// Checks that the entries can follow `prevIndex` and `prevTerm` in the log of a leader of `term`. For stream
    /// formats that carry entries without an enclosing message.
    public static void checkSequence(long term, long prevTerm, long prevIndex, List<Entry> entries)
            throws MalformedException {
        MessageDecoder.checkSequence(term, prevTerm, prevIndex, entries);
    }
}
