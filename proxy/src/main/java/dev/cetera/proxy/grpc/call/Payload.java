package dev.cetera.proxy.grpc.call;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// An encoded response or a part of one, in an array or in a [Spool]. The receiver of a spooled response must pass it
/// on or [#release] it; its slices share that reference. Immutable.
public final class Payload {
    static final Payload EMPTY = of(new byte[0]);

    /// Its position is 0 and never changes.
    private final ByteBuffer bytes;

    private final @Nullable SpoolEntry entry;

    Payload(ByteBuffer bytes, @Nullable SpoolEntry entry) {
        this.entry = entry;
        this.bytes = bytes;
    }

    /// Wraps an array, which must not be modified afterward.
    public static Payload of(byte[] bytes) {
        return new Payload(ByteBuffer.wrap(bytes), null);
    }

    public int size() {
        return bytes.limit();
    }

    public boolean isEmpty() {
        return size() == 0;
    }

    public boolean isSpooled() {
        return entry != null;
    }

    /// Returns the spool of a spooled response.
    Spool spool() {
        return Objects.requireNonNull(entry).spool();
    }

    /// Adds a reference to a spooled response.
    public Payload retain() {
        if (entry != null) {
            entry.retain();
        }
        return this;
    }

    /// Releases a reference. The last one frees a spooled response, which must not be read afterward.
    public void release() {
        if (entry != null) {
            entry.discard();
        }
    }

    byte byteAt(int index) {
        return bytes.get(index);
    }

    public Payload slice(int from, int to) {
        return new Payload(bytes.slice(from, to - from), entry);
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
