package dev.cetera.client;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/// A value: a byte string, up to the server's limit of 1.5 MiB. Immutable; factory methods copy their input.
public final class Value {
    /// The empty value.
    public static final Value EMPTY = new Value(ByteString.EMPTY);

    private final ByteString content;

    Value(ByteString content) {
        this.content = content;
    }

    /// Returns the UTF-8 encoding of `text` as a value.
    public static Value of(String text) {
        return new Value(ByteString.copyFromUtf8(text));
    }

    /// Returns a value with a copy of `bytes`.
    public static Value of(byte[] bytes) {
        return new Value(ByteString.copyFrom(bytes));
    }

    /// Copies the remaining bytes of `buffer` without changing its position.
    public static Value of(ByteBuffer buffer) {
        return new Value(ByteString.copyFrom(buffer.duplicate()));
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
    public boolean equals(Object other) {
        return other instanceof Value value && value.content.equals(content);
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
