package dev.cetera.proxy.grpc.call;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;

/// An encoded response or a part of one, on the heap or in a [Spool] file. A [ByteString] can only be on the heap.
/// Immutable.
public final class Payload {
    static final Payload EMPTY = of(new byte[0]);

    /// Its position is 0 and never changes.
    private final ByteBuffer bytes;

    Payload(ByteBuffer bytes) {
        this.bytes = bytes;
    }

    /// Wraps an array, which must not be modified afterward.
    public static Payload of(byte[] bytes) {
        return new Payload(ByteBuffer.wrap(bytes));
    }

    public int size() {
        return bytes.limit();
    }

    public boolean isEmpty() {
        return size() == 0;
    }

    public boolean isSpooled() {
        return bytes.isDirect();
    }

    byte byteAt(int index) {
        return bytes.get(index);
    }

    public Payload slice(int from, int to) {
        return new Payload(bytes.slice(from, to - from));
    }

    public Payload slice(int from) {
        return slice(from, size());
    }

    ByteBuffer buffer() {
        return bytes.asReadOnlyBuffer();
    }

    public byte[] toByteArray() {
        var copy = new byte[size()];
        bytes.get(0, copy);
        return copy;
    }

    /// Copies the bytes only if they are spooled.
    public ByteString toByteString() {
        return isSpooled()
                ? UnsafeByteOperations.unsafeWrap(toByteArray())
                : UnsafeByteOperations.unsafeWrap(bytes.array(), bytes.arrayOffset(), size());
    }
}
