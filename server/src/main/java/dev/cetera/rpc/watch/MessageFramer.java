package dev.cetera.rpc.watch;

import dev.cetera.rpc.DirectConnection;
import dev.cetera.watch.Events;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Concatenates messages in gRPC's wire format. Large arrays are referenced rather than copied, so they must never be
/// modified. Confined to the thread that fills it.
public final class MessageFramer extends OutputStream {
    private static final int MIN_BUFFER_BYTES = 512;

    /// The large shared arrays, each preceded by the bytes written before it.
    private List<byte[]> leadingArrays = List.of();

    private int leadingBytes;
    private byte[] bytes = {};
    private int filledBytes;
    private int messageCount;
    /// The initial buffer size. A batch is usually about as large as the previous one.
    private int expectedBytes = MIN_BUFFER_BYTES;

    void add(WatchMessage message) throws IOException {
        if (message.isFirst()) {
            begin(message.remainingSize());
        }
        message.writeTo(this);
    }

    /// Starts a message, whose `length` bytes must be written next.
    public void begin(int length) {
        boolean isCopied = length < Events.SHARED_BYTES;
        ensureCapacity(DirectConnection.Frames.PREFIX_BYTES + (isCopied ? length : 0));
        bytes[filledBytes++] = 0;
        for (int shift = 24; shift >= 0; shift -= 8) {
            bytes[filledBytes++] = (byte) (length >>> shift);
        }
        messageCount++;
    }

    /// Returns the number of bytes added since the last [#take].
    public int size() {
        return leadingBytes + filledBytes;
    }

    /// Returns the accumulated messages and resets the framer.
    public DirectConnection.Frames take() {
        var frames = new DirectConnection.Frames(leadingArrays, bytes, filledBytes, messageCount);
        expectedBytes = Math.max(MIN_BUFFER_BYTES, filledBytes);
        leadingArrays = List.of();
        leadingBytes = 0;
        bytes = new byte[0];
        filledBytes = 0;
        messageCount = 0;
        return frames;
    }

    private void ensureCapacity(int extraBytes) {
        int needed = Math.addExact(filledBytes, extraBytes);
        if (bytes.length < needed) {
            bytes = Arrays.copyOf(bytes, Math.max(needed, Math.max(expectedBytes, filledBytes * 2)));
        }
    }

    @Override
    public void write(int value) {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] source, int offset, int length) {
        if (length >= Events.SHARED_BYTES && length == source.length) {
            addSharedArray(source);
            return;
        }
        ensureCapacity(length);
        System.arraycopy(source, offset, bytes, filledBytes, length);
        filledBytes += length;
    }

    private void addSharedArray(byte[] array) {
        if (leadingArrays.isEmpty()) {
            leadingArrays = new ArrayList<>();
        }
        leadingArrays.add(Arrays.copyOf(bytes, filledBytes));
        leadingArrays.add(array);
        leadingBytes = Math.addExact(leadingBytes + filledBytes, array.length);
        filledBytes = 0;
    }
}
