package dev.cetera.client;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/// A value: a byte string, up to the server's limit of 1.5 MiB. Immutable; factory methods copy their input.
public final class Value {
    public static final Value EMPTY = new Value(ByteString.EMPTY);

    private final ByteString content;

    Value(ByteString content) {
        this.content = content;
    }

    /// Returns the UTF-8 encoding of `text` as a value.
    public static Value of(String text) {
        return new Value(ByteString.copyFromUtf8(text));
    }

    public static Value of(byte[] bytes) {
        return new Value(ByteString.copyFrom(bytes));
    }

    /// Copies the remaining bytes of `buffer` without changing its position.
    public static Value of(ByteBuffer buffer) {
        return new Value(ByteString.copyFrom(buffer.duplicate()));
    }

    public int length() {
        return content.size();
    }

    public boolean isEmpty() {
        return content.isEmpty();
    }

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
