package dev.cetera.proxy.grpc;

import dev.cetera.heap.HeapPlan;
import dev.cetera.memory.RefusalLog;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.Set;

/// Limits how many range streams or snapshots are relayed at once, because the member fills the flow-control window of
/// each. The others wait in order of arrival. Guarded by its own lock.
final class TransferQueue {
    /// The window of 4 MiB, and the message that is being sent.
    private static final int TRANSFER_BYTES = 6 << 20;

    private static final long LIMIT =
            Math.max(1, HeapPlan.CURRENT.bytes(HeapPlan.Budget.PROXY_RESPONSE) / TRANSFER_BYTES);

    private final RefusalLog waits = new RefusalLog("transfers", "", System::nanoTime);
    private final Set<Object> running = new HashSet<>();
    private final SequencedMap<Object, Runnable> waiting = new LinkedHashMap<>();

    /// Runs `start` now, or within the [#remove] that makes it the transfer's turn.
    synchronized void add(Object transfer, Runnable start) {
        waiting.put(transfer, start);
        startNext();
        if (hasWaiters()) {
            waits.record(_ -> "a range stream or snapshot waits behind " + LIMIT + " others; raise -Xmx");
        }
    }

    synchronized void remove(Object transfer) {
        waiting.remove(transfer);
        running.remove(transfer);
        startNext();
    }

    synchronized boolean hasWaiters() {
        return !waiting.isEmpty();
    }

    private void startNext() {
        if (running.size() < LIMIT && hasWaiters()) {
            var next = waiting.pollFirstEntry();
            running.add(next.getKey());
            next.getValue().run();
        }
    }
}
