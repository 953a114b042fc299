package dev.cetera.lab.model;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/// The half-open key range of a request. Immutable.
///
/// @param end the exclusive end, or null if unbounded; for a single key, its immediate successor
public record KeyRange(ByteString start, @Nullable ByteString end) {
    private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

    /// Decodes `key` and `range_end` as etcd does: an empty end selects one key, and a zero byte selects all keys
    /// from `key` on.
    public static KeyRange of(ByteString key, ByteString rangeEnd) {
        if (rangeEnd.isEmpty()) {
            return new KeyRange(key, key.concat(ZERO));
        }
        return new KeyRange(key, rangeEnd.equals(ZERO) ? null : rangeEnd);
    }

    public boolean contains(ByteString key) {
        var order = ByteString.unsignedLexicographicalComparator();
        return order.compare(start, key) <= 0 && (end == null || order.compare(key, end) < 0);
    }

    public boolean isEmpty() {
        return end != null && ByteString.unsignedLexicographicalComparator().compare(start, end) >= 0;
    }
}
