package dev.cetera.v2;

import java.util.LinkedHashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The watchers of the v2 store by path, and the rules for which events each one gets. Guarded by the lock of its
/// [V2Store].
final class WatcherHub {
    private final NavigableMap<String, Set<V2Watcher>> byPath = new TreeMap<>();
    private int size;

    int size() {
        return size;
    }

    /// Delivers the matching events from the history to a new watcher, and registers it if it accepts more.
    void add(V2Watcher watcher, V2History history) {
        if (Long.compareUnsigned(watcher.sinceIndex, history.lastIndex()) <= 0) {
            for (var event : history.events()) {
                if (matchesHistory(watcher, event) && !offer(watcher, event)) {
                    return;
                }
            }
        }
        byPath.computeIfAbsent(watcher.path, _ -> new LinkedHashSet<>()).add(watcher);
        size++;
    }

    /// The history does not record what a deleted directory contained, so all watchers below it match.
    private static boolean matchesHistory(V2Watcher watcher, V2Event event) {
        var node = event.node();
        boolean isRemoval = event.action() == V2Action.DELETE || event.action() == V2Action.EXPIRE;
        return !event.refresh()
                && (covers(watcher, node.key()) || (isRemoval && node.dir() && isBelow(watcher.path, node.key())));
    }

    private static boolean covers(V2Watcher watcher, String key) {
        return key.equals(watcher.path)
                || (watcher.recursive && isBelow(key, watcher.path) && key.indexOf("/_", watcher.path.length()) < 0);
    }

    private static boolean isBelow(String path, String directory) {
        return path.startsWith(directory) && path.startsWith("/", directory.length());
    }

    private static boolean offer(V2Watcher watcher, V2Event event) {
        return Long.compareUnsigned(event.node().modifiedIndex(), watcher.sinceIndex) < 0 || watcher.offer(event);
    }

    void remove(V2Watcher watcher) {
        var watchers = byPath.get(watcher.path);
        if (watchers != null && watchers.remove(watcher)) {
            size--;
            if (watchers.isEmpty()) {
                byPath.remove(watcher.path);
            }
        }
    }

    /// Notifies the watchers of the event's key and of the directories above it.
    ///
    /// @param existed for a removed directory, whether a path below it existed; its watchers are notified too
    void publish(V2Event event, @Nullable Predicate<String> existed) {
        if (size == 0 || event.refresh()) {
            return;
        }
        var key = event.node().key();
        for (int end = key.length(); end > 0; end = key.lastIndexOf('/', end - 1)) {
            deliver(key.substring(0, end), event, watcher -> covers(watcher, key));
        }
        if (existed != null) {
            // '0' is the character after '/'.
            var descendantPaths = byPath.subMap(key + "/", key + "0").keySet();
            descendantPaths.stream().filter(existed).toList().forEach(path -> deliver(path, event, _ -> true));
        }
    }

    private void deliver(String path, V2Event event, Predicate<V2Watcher> matches) {
        var watchers = byPath.get(path);
        if (watchers == null) {
            return;
        }
        int sizeBefore = watchers.size();
        watchers.removeIf(watcher -> matches.test(watcher) && !offer(watcher, event));
        size -= sizeBefore - watchers.size();
        if (watchers.isEmpty()) {
            byPath.remove(path);
        }
    }

    void endAll() {
        byPath.values().forEach(watchers -> watchers.forEach(V2Watcher::end));
        byPath.clear();
        size = 0;
    }
}
