package dev.cetera.peer.codec;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.Arrays;

/// Collects a known number of bytes that arrive in fragments, in a reusable buffer. Confined to the stream's event
/// loop.
public final class FrameAccumulator {
    /// The largest buffer that is kept for reuse. Larger fields are rare.
    private static final int MAX_RETAINED_BYTES = 1 << 20;

    private byte[] bytes = new byte[512];
    private int length;
    private int filledBytes;

    public void expect(int newLength) {
        if (bytes.length > MAX_RETAINED_BYTES && newLength <= MAX_RETAINED_BYTES) {
            bytes = new byte[512];
        }
        length = newLength;
        filledBytes = 0;
    }

    /// Copies the missing bytes that `in` has. Returns true once all expected bytes have arrived.
    public boolean fill(ByteBuf in) {
        int count = Math.min(length - filledBytes, in.readableBytes());
        if (count > bytes.length - filledBytes) {
            long newCapacity = Math.max(2L * bytes.length, (long) filledBytes + count);
            bytes = Arrays.copyOf(bytes, (int) Math.min(length, newCapacity));
        }
        in.readBytes(bytes, filledBytes, count);
        filledBytes += count;
        return filledBytes == length;
    }

    /// Returns the buffer, whose first [#length] bytes are the completed field. Valid until the next [#expect].
    public byte[] bytes() {
        return bytes;
    }

    int length() {
        return length;
    }

    /// Returns a completed 8-byte field as a big-endian number.
    long asLong() {
        return ByteBuffer.wrap(bytes).getLong();
    }
}
