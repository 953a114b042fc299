package dev.cetera.watch;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Finds all items whose range contains a key, using a hash map for single keys and a [RangeTree] for ranges. Not
/// thread-safe.
final class KeyMatcher<T> {
    /// Comparable, so that the hash map stays fast if clients choose colliding keys.
    private record Key(byte[] bytes) implements Comparable<Key> {
        @Override
        public int compareTo(Key other) {
            return Arrays.compareUnsigned(bytes, other.bytes);
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Key(byte[] that) && Arrays.equals(bytes, that);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(bytes);
        }
    }

    private final Map<Key, List<T>> singles = new HashMap<>();
    private final RangeTree<T> ranges = new RangeTree<>();
    private int size;

    void add(KeyRange range, T item) {
        size++;
        if (range.isSingle()) {
            singles.computeIfAbsent(new Key(range.from()), _ -> new ArrayList<>(1))
                    .add(item);
        } else {
            ranges.add(range, item);
        }
    }

    /// Removes an item, which must have been added with this range.
    void remove(KeyRange range, T item) {
        size--;
        if (range.isSingle()) {
            singles.computeIfPresent(new Key(range.from()), (_, items) -> {
                items.remove(item);
                return items.isEmpty() ? null : items;
            });
        } else {
            ranges.remove(range, item);
        }
    }

    void match(byte[] key, Consumer<T> found) {
        var items = singles.get(new Key(key));
        if (items != null) {
            items.forEach(found);
        }
        ranges.match(key, found);
    }

    int size() {
        return size;
    }
}
