package dev.cetera.http.json;

import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Splits incoming bytes into consecutive JSON values without parsing them, by counting brackets outside strings.
/// Invalid JSON is split at an arbitrary point and rejected later by the parser. Confined to one thread.
final class JsonSplitter {
    private final int limit;
    private byte[] value = new byte[0];
    private int size;
    /// The number of whitespace bytes before the value. They are not stored, but count toward the limit.
    private int leadingWhitespace;
    private int depth;
    private boolean inString;
    private boolean escaped;
    private boolean inScalar;

    /// Creates a splitter.
    ///
    /// @param limit the maximum size of one value, in bytes
    JsonSplitter(int limit) {
        this.limit = limit;
    }

    /// Returns the size of the buffer.
    int capacity() {
        return value.length;
    }

    /// Discards the partial value and frees its buffer.
    void discard() {
        value = new byte[0];
        size = 0;
    }

    /// Returns the length of the value so far, including leading whitespace.
    int length() {
        return size + leadingWhitespace;
    }

    /// Returns whether the value exceeds the limit.
    boolean exceedsLimit() {
        return length() > limit;
    }

    /// Consumes `in` up to the end of a value.
    ///
    /// @return the value, or null if it is incomplete or too long
    byte @Nullable [] next(ByteBuf in) {
        while (in.isReadable() && !exceedsLimit()) {
            byte c = in.readByte();
            if (size == 0 && JsonSyntax.isWhitespace(c)) {
                leadingWhitespace++;
                continue;
            }
            if (inScalar && (JsonSyntax.isWhitespace(c) || c == '{' || c == '[' || c == '"')) {
                in.readerIndex(in.readerIndex() - 1);
                return takeValue();
            }
            add(c);
            if (endsValue(c)) {
                return takeValue();
            }
        }
        return null;
    }

    /// Returns the partial value at the end of the input, or null if there is none.
    byte @Nullable [] remainder() {
        return size == 0 ? null : takeValue();
    }

    private void add(byte c) {
        if (size == value.length) {
            value = Arrays.copyOf(value, Math.max(256, (int) Math.min(limit + 1L, 2L * size)));
        }
        value[size++] = c;
    }

    /// Updates the scanner state with a byte, and returns whether that byte ends the value.
    private boolean endsValue(byte c) {
        if (inString) {
            inString = escaped || c != '"';
            escaped = !escaped && c == '\\';
            return !inString && depth == 0;
        }
        switch (c) {
            case '"' -> inString = true;
            case '{', '[' -> depth++;
            case '}', ']' -> depth--;
            default -> {
                if (size == 1) {
                    inScalar = c == '-' || (c >= '0' && c <= '9') || c == 't' || c == 'f' || c == 'n';
                    return !inScalar;
                }
                return false;
            }
        }
        return depth <= 0 && !inString;
    }

    private byte[] takeValue() {
        var result = Arrays.copyOf(value, size);
        value = new byte[0];
        size = 0;
        leadingWhitespace = 0;
        depth = 0;
        inString = false;
        escaped = false;
        inScalar = false;
        return result;
    }
}
