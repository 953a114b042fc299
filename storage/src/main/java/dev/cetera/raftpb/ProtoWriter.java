package dev.cetera.raftpb;

import java.util.Arrays;

/// Writes protobuf messages as etcd's proto2 encoder does: numbers are written even when 0, and callers omit absent
/// byte strings. Reusable after [#clear]. Confined to one thread.
public final class ProtoWriter {
    private byte[] buffer;
    private int size;

    public ProtoWriter(int initialCapacity) {
        buffer = new byte[initialCapacity];
    }

    public ProtoWriter varint(int field, long value) {
        ensureCapacity(20);
        tag(field, ProtoReader.VARINT);
        rawVarint(value);
        return this;
    }

    public ProtoWriter bytes(int field, byte[] value) {
        return bytes(field, value, value.length);
    }

    /// Writes an embedded message.
    public ProtoWriter message(int field, ProtoWriter message) {
        return bytes(field, message.buffer, message.size);
    }

    /// Writes the tag and length of a bytes field. The caller writes its data separately.
    public ProtoWriter bytesHeader(int field, int length) {
        ensureCapacity(20);
        tag(field, ProtoReader.BYTES);
        rawVarint(length);
        return this;
    }

    public ProtoWriter clear() {
        size = 0;
        return this;
    }

    public int size() {
        return size;
    }

    /// Returns the internal buffer, whose first [#size] bytes are the output. It is valid until the next write.
    public byte[] buffer() {
        return buffer;
    }

    public byte[] toBytes() {
        return Arrays.copyOf(buffer, size);
    }

    private ProtoWriter bytes(int field, byte[] value, int length) {
        bytesHeader(field, length);
        ensureCapacity(length);
        System.arraycopy(value, 0, buffer, size, length);
        size += length;
        return this;
    }

    private void tag(int field, int wireType) {
        rawVarint((long) field << 3 | wireType);
    }

    private void rawVarint(long value) {
        long remaining = value;
        while ((remaining & ~0x7fL) != 0) {
            buffer[size++] = (byte) (remaining | 0x80);
            remaining >>>= 7;
        }
        buffer[size++] = (byte) remaining;
    }

    private void ensureCapacity(int extraBytes) {
        if (extraBytes > buffer.length - size) {
            buffer = Arrays.copyOf(buffer, Math.max(Math.addExact(size, extraBytes), 2 * buffer.length));
        }
    }
}
