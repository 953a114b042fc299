package dev.cetera.auth;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The union of the key ranges granted to a user. Overlapping and adjacent ranges are merged, so a request may span
/// ranges from different roles.
///
/// A range includes its first key and excludes its end; a null end means unbounded. Empty and inverted ranges contain
/// no keys. As in etcd, an empty first key sorts above all other keys, so such a grant (which 3.2 clients write to mean
/// "from the first key on") covers nothing.
///
/// Immutable. Invariant: spans are in ascending order and neither overlap nor touch.
final class KeyRangeSet {
    static final KeyRangeSet NONE = new KeyRangeSet(List.of());

    private record Span(byte[] begin, byte @Nullable [] end) {}

    private final List<Span> spans;

    private KeyRangeSet(List<Span> spans) {
        this.spans = spans;
    }

    /// Collects granted ranges. Not thread-safe.
    static final class Builder {
        private final List<Span> granted = new ArrayList<>();

        /// @param end as in a request: empty for a single key, one zero byte for no upper bound
        void add(byte[] key, byte[] end) {
            var exclusiveEnd = end.length == 0 ? successor(key) : isUnbounded(end) ? null : end;
            if (key.length > 0 && (exclusiveEnd == null || Arrays.compareUnsigned(key, exclusiveEnd) < 0)) {
                granted.add(new Span(key, exclusiveEnd));
            }
        }

        KeyRangeSet build() {
            granted.sort(Comparator.comparing(Span::begin, Arrays::compareUnsigned));
            var merged = new ArrayList<Span>();
            for (var span : granted) {
                var previous = merged.isEmpty() ? null : merged.getLast();
                if (previous == null || compareEnds(previous.end(), span.begin()) < 0) {
                    merged.add(span);
                } else if (compareEnds(span.end(), previous.end()) > 0) {
                    merged.set(merged.size() - 1, new Span(previous.begin(), span.end()));
                }
            }
            return merged.isEmpty() ? NONE : new KeyRangeSet(List.copyOf(merged));
        }
    }

    boolean isEmpty() {
        return spans.isEmpty();
    }

    /// Returns whether the set contains all keys of a range. An inverted range counts as its first key; see
    /// [PermissionTree].
    ///
    /// @param end as in a request: empty for a single key, one zero byte for no upper bound
    boolean covers(byte[] key, byte[] end) {
        var span = key.length == 0 ? null : spanContaining(key);
        if (span == null) {
            return false;
        }
        return end.length == 0 || compareEnds(isUnbounded(end) ? null : end, span.end()) <= 0;
    }

    /// Returns the end of the span that contains `key`; null if it is unbounded or there is no such span.
    byte @Nullable [] endOfSpanContaining(byte[] key) {
        var span = spanContaining(key);
        return span == null ? null : span.end();
    }

    /// Returns the span that contains `key`, or null.
    private @Nullable Span spanContaining(byte[] key) {
        int low = 0;
        int high = spans.size() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            var span = spans.get(middle);
            if (Arrays.compareUnsigned(key, span.begin()) < 0) {
                high = middle - 1;
            } else if (compareEnds(key, span.end()) < 0) {
                return span;
            } else {
                low = middle + 1;
            }
        }
        return null;
    }

    static boolean isUnbounded(byte[] end) {
        return end.length == 1 && end[0] == 0;
    }

    /// Returns the immediate successor of `key`.
    static byte[] successor(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }

    /// Compares range ends; null sorts above all keys.
    private static int compareEnds(byte @Nullable [] a, byte @Nullable [] b) {
        if (a == null) {
            return b == null ? 0 : 1;
        }
        return b == null ? -1 : Arrays.compareUnsigned(a, b);
    }
}
