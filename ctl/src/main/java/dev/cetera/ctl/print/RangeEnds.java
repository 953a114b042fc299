package dev.cetera.ctl.print;

import com.google.protobuf.ByteString;

/// Helpers for the ends of key ranges.
public final class RangeEnds {
    /// A single zero byte: an unbounded range end, or the smallest possible key.
    public static final ByteString NO_END = ByteString.copyFrom(new byte[1]);

    private RangeEnds() {}

    /// Returns the first key of the range that selects all keys with `prefix`.
    public static ByteString prefixStart(ByteString prefix) {
        return prefix.isEmpty() ? NO_END : prefix;
    }

    /// Returns the range end that selects all keys with `prefix`.
    public static ByteString prefixEnd(ByteString prefix) {
        for (int i = prefix.size() - 1; i >= 0; i--) {
            if (prefix.byteAt(i) != (byte) 0xff) {
                var end = prefix.substring(0, i + 1).toByteArray();
                end[i]++;
                return ByteString.copyFrom(end);
            }
        }
        return NO_END;
    }
}
