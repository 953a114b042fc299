package dev.cetera.console.service;

import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.console.service.ConsoleException.Reason;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// A set of keys, held as sorted intervals that neither overlap nor touch. Reads are clipped to the keys that the
/// user may read, because etcd refuses a whole range if any part of it is not permitted. Immutable.
public final class KeyScope {
    static final KeyScope ALL = new KeyScope(List.of(KeyRange.all()));

    private final List<KeyRange> ranges;

    private KeyScope(List<KeyRange> ranges) {
        this.ranges = ranges;
    }

    /// Returns the union of `ranges`.
    static KeyScope of(List<KeyRange> ranges) {
        var sorted = ranges.stream()
                .map(KeyScope::asInterval)
                .filter(range -> range.contains(range.key()))
                .sorted(Comparator.comparing(KeyRange::key))
                .toList();
        var merged = new ArrayList<KeyRange>();
        for (var range : sorted) {
            if (merged.isEmpty() || endsBefore(merged.getLast(), range.key())) {
                merged.add(range);
            } else if (endsEarlier(merged.getLast(), range)) {
                merged.add(KeyRange.between(merged.removeLast().key(), range.end()));
            }
        }
        return new KeyScope(List.copyOf(merged));
    }

    private static KeyRange asInterval(KeyRange range) {
        var first = range.key().isEmpty() ? KeyRange.all().key() : range.key();
        return KeyRange.between(first, range.isSingle() ? range.key().next() : range.end());
    }

    private static boolean endsBefore(KeyRange range, Key key) {
        return !range.isOpen() && range.end().compareTo(key) < 0;
    }

    private static boolean endsEarlier(KeyRange range, KeyRange other) {
        return other.isOpen() ? !range.isOpen() : endsBefore(range, other.end());
    }

    List<KeyRange> ranges() {
        return ranges;
    }

    /// Returns the parts of an interval that are in this set, in key order.
    List<KeyRange> clip(KeyRange interval) {
        var parts = new ArrayList<KeyRange>();
        for (var range : ranges) {
            var first = range.key().compareTo(interval.key()) > 0 ? range.key() : interval.key();
            var part = KeyRange.between(first, endsEarlier(range, interval) ? range.end() : interval.end());
            if (part.contains(first)) {
                parts.add(part);
            }
        }
        return parts;
    }

    /// Returns the parts of a prefix that are in this set, and refuses a prefix that has none.
    List<KeyRange> require(Key prefix) {
        var parts = clip(KeyRange.prefix(prefix));
        if (parts.isEmpty()) {
            throw new ConsoleException(
                    Reason.NO_PERMISSION,
                    "the user may not read any key" + (prefix.isEmpty() ? "" : " with this prefix"));
        }
        return parts;
    }
}
