package dev.cetera.loop;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/// Remembers what was already reported, so that an event that a remote party can trigger at will is not logged
/// repeatedly. The set is bounded: the oldest entry is evicted and may be reported again.
///
/// Thread-safe: uses one synchronized set.
public final class Deduplicator {
    private static final class BoundedMap extends LinkedHashMap<String, Boolean> {
        private static final long serialVersionUID = 1;

        private final int maxSize;

        BoundedMap(int maxSize) {
            this.maxSize = maxSize;
        }

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Boolean> eldest) {
            return size() > maxSize;
        }
    }

    private final Set<String> reported;

    public Deduplicator(int maxSize) {
        reported = Collections.synchronizedSet(Collections.newSetFromMap(new BoundedMap(maxSize)));
    }

    /// Records an event and returns true if it has not been reported before.
    public boolean isFirstReport(String event) {
        return reported.add(event);
    }
}
