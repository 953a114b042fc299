package dev.cetera.raft;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.function.LongUnaryOperator;

/// Read requests that wait for confirmation that the leader was still the leader when they arrived (ReadIndex, §6.4 of
/// the thesis). Confined to its [Raft].
///
/// Reads are batched into rounds. A round is one heartbeat broadcast with the round number as its context; a response
/// for round n confirms all rounds up to n. Numbering restarts with each leadership, which is safe because every
/// response carries its term.
final class ReadOnlyQueue {
    /// The queue limit. Further reads are dropped, as they are without a leader, and the requester retries.
    private static final int MAX_PENDING = 1 << 14;

    private record PendingRead(long round, long index, long from, byte[] context) {}

    private record DeferredRead(long from, byte[] context) {}

    private final ArrayDeque<PendingRead> pending = new ArrayDeque<>();

    /// Reads that arrived before the leader committed an entry of its own term. Until then its commit index may be
    /// stale.
    private final ArrayDeque<DeferredRead> deferred = new ArrayDeque<>();

    /// The latest round that was broadcast.
    private long round;

    /// Whether any read is waiting for the next round.
    private boolean roundDue;

    void add(long from, byte[] context, long commit) {
        if (pending.size() < MAX_PENDING) {
            pending.add(new PendingRead(round + 1, commit, from, context));
            roundDue = true;
        }
    }

    void defer(long from, byte[] context) {
        if (deferred.size() < MAX_PENDING) {
            deferred.add(new DeferredRead(from, context));
        }
    }

    /// Queues the deferred reads at `commit`. Called when the first entry of the term is committed.
    void releaseDeferred(long commit) {
        for (var read = deferred.poll(); read != null; read = deferred.poll()) {
            add(read.from, read.context, commit);
        }
    }

    /// Starts a new round if any read needs one. If this returns true, the caller must broadcast a heartbeat.
    boolean beginRound() {
        boolean wasDue = roundDue;
        if (wasDue) {
            round++;
            roundDue = false;
        }
        return wasDue;
    }

    long round() {
        return round;
    }

    /// Returns the context for the next heartbeat.
    byte[] context() {
        return pending.isEmpty() ? Message.NO_CONTEXT : encode(round);
    }

    /// Receives the confirmed reads, in order.
    interface ConfirmedReadListener {
        void onConfirmed(long from, byte[] context, long index);
    }

    void confirm(Membership members, LongUnaryOperator ackedRound, ConfirmedReadListener listener) {
        if (pending.isEmpty()) {
            return;
        }
        long confirmedRound = members.quorumValue(ackedRound);
        while (!pending.isEmpty() && pending.getFirst().round <= confirmedRound) {
            var read = pending.removeFirst();
            listener.onConfirmed(read.from, read.context, read.index);
        }
    }

    static byte[] encode(long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }

    /// Returns the number in a context from [#encode], or 0 if the context has a different length.
    static long decode(byte[] context) {
        return context.length == Long.BYTES ? ByteBuffer.wrap(context).getLong() : 0;
    }
}
