package dev.cetera.node.raft;

import java.util.concurrent.atomic.AtomicLong;

/// Generates IDs for proposals, reads and leases that are unique among those in flight in the cluster. An ID has the
/// low 16 bits of the member ID, then 40 bits of the start time in Unix milliseconds, then an 8-bit counter that
/// carries into the time. The layout is etcd's, because different schemes could collide in a mixed cluster.
///
/// Thread-safe: uses one atomic counter.
public final class RequestIdGenerator {
    private static final int SUFFIX_BITS = 48;
    private static final int COUNTER_BITS = 8;

    private final long prefix;
    private final AtomicLong suffix;

    public RequestIdGenerator(long memberId, long startUnixMillis) {
        prefix = memberId << SUFFIX_BITS;
        suffix = new AtomicLong(startUnixMillis << COUNTER_BITS);
    }

    long next() {
        return prefix | (suffix.incrementAndGet() & ((1L << SUFFIX_BITS) - 1));
    }

    /// Returns a lease ID, which is always positive.
    public long nextLeaseId() {
        long id;
        do {
            id = next() & Long.MAX_VALUE;
        } while (id == 0);
        return id;
    }
}
