package dev.cetera.client;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/// A key: a byte string with unsigned lexicographic ordering. Immutable; factory methods copy their input.
public final class Key implements Comparable<Key> {
    /// The empty key. The server treats it as a missing key; as a prefix, it matches all keys.
    public static final Key EMPTY = new Key(ByteString.EMPTY);

    private final ByteString content;

    Key(ByteString content) {
        this.content = content;
    }

    /// Returns the UTF-8 encoding of `text` as a key.
    public static Key of(String text) {
        return new Key(ByteString.copyFromUtf8(text));
    }

    /// Returns a key with a copy of `bytes`.
    public static Key of(byte[] bytes) {
        return new Key(ByteString.copyFrom(bytes));
    }

    /// Copies the remaining bytes of `buffer` without changing its position.
    public static Key of(ByteBuffer buffer) {
        return new Key(ByteString.copyFrom(buffer.duplicate()));
    }

    /// Returns this key with `suffix` appended.
    public Key plus(String suffix) {
        return plus(of(suffix));
    }

    /// Returns this key with `suffix` appended.
    public Key plus(Key suffix) {
        return new Key(content.concat(suffix.content));
    }

    /// Returns whether this key starts with `prefix`.
    public boolean startsWith(Key prefix) {
        return content.startsWith(prefix.content);
    }

    /// Returns this key without its first `length` bytes.
    public Key without(int length) {
        return new Key(content.substring(length));
    }

    /// Returns the smallest key that is greater than every key with this prefix. If there is none, returns the single
    /// byte 0, which as a range end means unbounded.
    public Key prefixEnd() {
        for (int i = content.size() - 1; i >= 0; i--) {
            if (content.byteAt(i) != (byte) 0xff) {
                var end = content.substring(0, i + 1).toByteArray();
                end[i]++;
                return new Key(ByteString.copyFrom(end));
            }
        }
        return KeyRange.UNBOUNDED_END;
    }

    /// Returns the smallest key that is greater than this one.
    public Key next() {
        return new Key(content.concat(ByteString.copyFrom(new byte[1])));
    }

    /// Returns the length in bytes.
    public int length() {
        return content.size();
    }

    /// Returns whether the length is 0.
    public boolean isEmpty() {
        return content.isEmpty();
    }

    /// Returns a copy of the bytes.
    public byte[] bytes() {
        return content.toByteArray();
    }

    /// Returns the bytes as a read-only buffer.
    public ByteBuffer buffer() {
        return content.asReadOnlyByteBuffer();
    }

    /// Decodes the bytes as UTF-8, replacing malformed input with U+FFFD.
    public String string() {
        return content.toString(StandardCharsets.UTF_8);
    }

    ByteString content() {
        return content;
    }

    @Override
    public int compareTo(Key other) {
        return ByteString.unsignedLexicographicalComparator().compare(content, other.content);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Key key && key.content.equals(content);
    }

    @Override
    public int hashCode() {
        return content.hashCode();
    }

    @Override
    public String toString() {
        return string();
    }
}
