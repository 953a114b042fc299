package dev.cetera.ctl.backup.record;

import java.util.LinkedHashSet;
import java.util.SequencedSet;

/// The leases whose TTL is still to be recorded. Events name only a lease's ID, so each new one is looked up once. The
/// queue outlives connections. Guarded by `this`.
final class LeaseLookups {
    /// The capacity of each set. A lease that does not fit into the queue is retried at its next put.
    private static final int CAPACITY = 65_536;

    private final SequencedSet<Long> pending = new LinkedHashSet<>();
    private final SequencedSet<Long> recorded = new LinkedHashSet<>();

    synchronized void enqueue(long lease) {
        if (!recorded.contains(lease) && pending.size() < CAPACITY && pending.add(lease)) {
            notifyAll();
        }
    }

    /// Waits for a lease, which stays in the queue until it is [#markRecorded].
    synchronized long next() throws InterruptedException {
        while (pending.isEmpty()) {
            wait();
        }
        return pending.getFirst();
    }

    synchronized void markRecorded(long lease) {
        pending.remove(lease);
        recorded.add(lease);
        if (recorded.size() > CAPACITY) {
            recorded.removeFirst();
        }
    }

    /// Forces a new lookup of every lease at its next put, because records may have been dropped and IDs can be reused.
    synchronized void forgetRecorded() {
        recorded.clear();
    }
}
