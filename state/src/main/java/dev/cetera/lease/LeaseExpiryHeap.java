package dev.cetera.lease;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/// A binary min-heap of the leases that can expire, ordered by deadline and then by ID. Each lease stores its slot, so
/// a renewal repositions it in O(log n) without a search. Guarded by the lock of its [Lessor].
///
/// Invariants: `heap[i].slot == i` for i below size; no lease sorts before its parent, `heap[(i - 1) / 2]`.
final class LeaseExpiryHeap {
    static final Comparator<Lease> EARLIEST_FIRST =
            Comparator.<Lease>comparingLong(lease -> lease.deadlineNanos).thenComparingLong(lease -> lease.id);

    /// The leases examined per requested lease. This bounds the scan, since pending renewals may hold any number of
    /// the earliest ones.
    static final int MAX_VISITS_PER_LEASE = 10;

    private Lease[] heap = new Lease[16];
    private int size;

    /// Sets the deadline of a lease, and adds it to the heap if it is absent.
    void schedule(Lease lease, long deadlineNanos) {
        lease.deadlineNanos = deadlineNanos;
        if (lease.heapIndex == Lease.NOT_QUEUED) {
            if (size == heap.length) {
                heap = Arrays.copyOf(heap, size + (size >> 1));
            }
            place(lease, size++);
        }
        siftUp(lease);
        siftDown(lease);
    }

    void remove(Lease lease) {
        if (lease.heapIndex == Lease.NOT_QUEUED) {
            return;
        }
        var last = heap[--size];
        var freedSlot = lease.heapIndex;
        lease.heapIndex = Lease.NOT_QUEUED;
        if (last != lease) {
            place(last, freedSlot);
            siftUp(last);
            siftDown(last);
        }
        clearSlot(size);
    }

    /// Replaces the contents with leases whose deadlines are set, sorted by [#EARLIEST_FIRST]. A sorted array is a
    /// valid heap.
    void replaceAll(List<Lease> sorted) {
        clear();
        heap = sorted.toArray(new Lease[Math.max(16, sorted.size())]);
        size = sorted.size();
        for (int i = 0; i < size; i++) {
            heap[i].heapIndex = i;
        }
    }

    /// Empties the heap. The leases keep their deadlines.
    void clear() {
        for (int i = 0; i < size; i++) {
            heap[i].heapIndex = Lease.NOT_QUEUED;
        }
        heap = new Lease[16];
        size = 0;
    }

    /// Returns up to `limit` expired leases, earliest deadline first, without removing them. Takes O(limit · log
    /// limit) regardless of the heap size, so leases behind too many held ones are not found until those holds end.
    List<Lease> expired(long nowNanos, int limit) {
        var expiredLeases = new ArrayList<Lease>();
        // The slots whose parents have been visited. The next lease in order is always among them.
        var frontier = new PriorityQueue<Integer>((a, b) -> EARLIEST_FIRST.compare(heap[a], heap[b]));
        addIfDue(frontier, 0, nowNanos);
        for (long remainingVisits = (long) limit * MAX_VISITS_PER_LEASE;
                remainingVisits > 0 && expiredLeases.size() < limit && !frontier.isEmpty();
                remainingVisits--) {
            int slot = frontier.remove();
            if (heap[slot].isExpired(nowNanos)) {
                expiredLeases.add(heap[slot]);
            }
            addIfDue(frontier, 2 * slot + 1, nowNanos);
            addIfDue(frontier, 2 * slot + 2, nowNanos);
        }
        return expiredLeases;
    }

    private void addIfDue(Collection<Integer> frontier, int slot, long nowNanos) {
        if (slot < size && heap[slot].isDue(nowNanos)) {
            frontier.add(slot);
        }
    }

    private void siftUp(Lease lease) {
        while (lease.heapIndex > 0) {
            var parent = heap[(lease.heapIndex - 1) / 2];
            if (EARLIEST_FIRST.compare(parent, lease) <= 0) {
                return;
            }
            swap(parent, lease);
        }
    }

    private void siftDown(Lease lease) {
        while (true) {
            int child = 2 * lease.heapIndex + 1;
            if (child >= size) {
                return;
            }
            if (child + 1 < size && EARLIEST_FIRST.compare(heap[child + 1], heap[child]) < 0) {
                child++;
            }
            if (EARLIEST_FIRST.compare(lease, heap[child]) <= 0) {
                return;
            }
            swap(lease, heap[child]);
        }
    }

    private void swap(Lease a, Lease b) {
        int slot = a.heapIndex;
        place(a, b.heapIndex);
        place(b, slot);
    }

    private void place(Lease lease, int slot) {
        heap[slot] = lease;
        lease.heapIndex = slot;
    }

    /// Clears the first unused slot, so that its lease can be garbage-collected.
    private void clearSlot(int slot) {
        Arrays.fill(heap, slot, slot + 1, null);
    }
}
