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
    private List<byte[]> before = List.of();

    private int beforeBytes;
    private byte[] bytes = {};
    private int filled;
    private int messages;
    /// The initial buffer size. A batch is usually about as large as the previous one.
    private int expected = MIN_BUFFER_BYTES;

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
        bytes[filled++] = 0;
        for (int shift = 24; shift >= 0; shift -= 8) {
            bytes[filled++] = (byte) (length >>> shift);
        }
        messages++;
    }

    /// Returns the number of bytes added since the last [#take].
    public int size() {
        return beforeBytes + filled;
    }

    /// Returns the accumulated messages and resets the framer.
    public DirectConnection.Frames take() {
        var taken = new DirectConnection.Frames(before, bytes, filled, messages);
        expected = Math.max(MIN_BUFFER_BYTES, filled);
        before = List.of();
        beforeBytes = 0;
        bytes = new byte[0];
        filled = 0;
        messages = 0;
        return taken;
    }

    private void ensureCapacity(int more) {
        int needed = Math.addExact(filled, more);
        if (bytes.length < needed) {
            bytes = Arrays.copyOf(bytes, Math.max(needed, Math.max(expected, filled * 2)));
        }
    }

    @Override
    public void write(int one) {
        write(new byte[] {(byte) one}, 0, 1);
    }

    @Override
    public void write(byte[] from, int first, int length) {
        if (length >= Events.SHARED_BYTES && length == from.length) {
            share(from);
            return;
        }
        ensureCapacity(length);
        System.arraycopy(from, first, bytes, filled, length);
        filled += length;
    }

    private void share(byte[] large) {
        if (before.isEmpty()) {
            before = new ArrayList<>();
        }
        before.add(Arrays.copyOf(bytes, filled));
        before.add(large);
        beforeBytes = Math.addExact(beforeBytes + filled, large.length);
        filled = 0;
    }
}
