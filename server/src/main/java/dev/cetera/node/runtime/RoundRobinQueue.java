package dev.cetera.node.runtime;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A queue that serves its keys in turn, and the items of one key in order. Not thread-safe.
final class RoundRobinQueue<T> {
    private final LinkedHashMap<Object, ArrayDeque<T>> queues = new LinkedHashMap<>();
    private int size;

    void add(Object key, T item) {
        queues.computeIfAbsent(key, _ -> new ArrayDeque<>(1)).add(item);
        size++;
    }

    /// Removes the next item of the first eligible key, or returns null.
    @Nullable
    T poll(Predicate<Object> isEligible) {
        var key = queues.keySet().stream().filter(isEligible).findFirst().orElse(null);
        var items = key == null ? null : queues.remove(key);
        if (items == null) {
            return null;
        }
        if (items.size() > 1) {
            queues.put(key, items);
        }
        size--;
        return items.remove();
    }

    boolean contains(Object key) {
        return queues.containsKey(key);
    }

    int size() {
        return size;
    }
}
