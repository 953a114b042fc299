package dev.cetera.node.raft;

import dev.cetera.entry.EntryPayload;
import dev.cetera.raft.Entry;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// The lease revocations that this member has appended as the leader of its current term, whichever member proposed
/// them. Each is recorded before it is sent or written, and so before it can commit, and is kept until it is applied.
///
/// Written by the "raft" loop. Any thread may call [#lastIndex].
final class AppendedRevocations {
    private record Revocation(long leaseId, long index) {}

    private final ArrayDeque<Revocation> inLogOrder = new ArrayDeque<>();
    private final Map<Long, Long> lastIndexByLease = new ConcurrentHashMap<>();

    void onAppended(List<Entry> entries) {
        for (var entry : entries) {
            long leaseId = EntryPayload.revokedLease(entry.data());
            if (leaseId != 0) {
                inLogOrder.add(new Revocation(leaseId, entry.index()));
                lastIndexByLease.put(leaseId, entry.index());
            }
        }
    }

    void onApplied(long index) {
        while (!inLogOrder.isEmpty() && inLogOrder.element().index() <= index) {
            var revocation = inLogOrder.remove();
            lastIndexByLease.remove(revocation.leaseId(), revocation.index());
        }
    }

    void clear() {
        inLogOrder.clear();
        lastIndexByLease.clear();
    }

    /// Returns the index of a lease's last recorded revocation, or 0 if there is none.
    long lastIndex(long leaseId) {
        return lastIndexByLease.getOrDefault(leaseId, 0L);
    }
}
