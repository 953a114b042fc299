package dev.cetera.watch;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// Finds all items whose range contains a key, using a hash map for single keys and a [RangeTree] for ranges. Not
/// thread-safe.
final class KeyMatcher<T> {
    /// The lists are immutable, which makes that of a single item one small object.
    private final Map<KeyRange, List<T>> singleKeyItems = new HashMap<>();

    private final RangeTree<T> ranges = new RangeTree<>();
    private int size;

    /// Returns the items of exactly this range.
    List<T> get(KeyRange range) {
        return range.isSingle() ? singleKeyItems.getOrDefault(range, List.of()) : ranges.get(range);
    }

    void add(KeyRange range, T item) {
        size++;
        var items = new ArrayList<>(get(range));
        items.add(item);
        put(range, List.copyOf(items));
    }

    /// Removes an item, which must have been added with this range.
    void remove(KeyRange range, T item) {
        size--;
        var items = new ArrayList<>(get(range));
        items.remove(item);
        put(range, List.copyOf(items));
    }

    private void put(KeyRange range, List<T> items) {
        if (!range.isSingle()) {
            ranges.put(range, items);
        } else if (items.isEmpty()) {
            singleKeyItems.remove(range);
        } else {
            singleKeyItems.put(range, items);
        }
    }

    void match(byte[] key, Consumer<T> consumer) {
        var items = singleKeyItems.get(KeyRange.single(key));
        if (items != null) {
            items.forEach(consumer);
        }
        ranges.match(key, consumer);
    }

    int size() {
        return size;
    }
}
