package dev.cetera.v2;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A ring buffer of the latest events, for watches that start at a past index. Modified by the applier, under the lock
/// of its [V2Store].
///
/// Snapshots include it with its slot layout; etcd requires exactly as many slots as the stated capacity.
final class V2History {
    static final int CAPACITY = 1000;

    /// The maximum total size of the keys and values in all events. It only limits how far back a watch can start,
    /// so it may differ between members.
    static final long MAX_BYTES = HeapPlan.CURRENT.bytes(Budget.V2_HISTORY);

    private final @Nullable V2Event[] slots = new V2Event[CAPACITY];
    private int front;
    private int size;
    private long lastIndex;
    private long bytes;

    void add(V2Event event) {
        bytes += bytes(event);
        while (size == CAPACITY || (size > 0 && bytes > MAX_BYTES)) {
            bytes -= bytes(Objects.requireNonNull(slots[front]));
            slots[front] = null;
            front = (front + 1) % CAPACITY;
            size--;
        }
        slots[back()] = event;
        size++;
        lastIndex = event.node().modifiedIndex();
    }

    static long bytes(V2Event event) {
        return bytes(event.node()) + bytes(event.previous());
    }

    private static long bytes(@Nullable V2Node node) {
        return node == null
                ? 0
                : (long) node.key().length()
                        + (node.value() == null ? 0 : node.value().length());
    }

    /// Replaces the contents.
    ///
    /// @param events oldest first; if there are too many, the newest are kept
    /// @param frontSlot the slot of the oldest event
    void replace(List<V2Event> events, int frontSlot, long newLastIndex) {
        Arrays.fill(slots, null);
        front = Math.floorMod(frontSlot, CAPACITY);
        size = 0;
        bytes = 0;
        events.forEach(this::add);
        lastIndex = newLastIndex;
    }

    /// Returns the events, oldest first.
    List<V2Event> events() {
        var events = new ArrayList<V2Event>(size);
        for (int i = 0; i < size; i++) {
            var event = slots[(front + i) % CAPACITY];
            if (event != null) {
                events.add(event);
            }
        }
        return events;
    }

    @Nullable
    V2Event slot(int i) {
        return slots[i];
    }

    int size() {
        return size;
    }

    int front() {
        return front;
    }

    int back() {
        return (front + size) % CAPACITY;
    }

    /// Returns the index of the oldest event, or 0 if there is none.
    long startIndex() {
        var oldest = slots[front];
        return oldest == null ? 0 : oldest.node().modifiedIndex();
    }

    /// Returns the index of the newest event, or 0 if there is none.
    long lastIndex() {
        return lastIndex;
    }
}
