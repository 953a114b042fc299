package dev.cetera.node.snapshot;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.raft.Message;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// Tracks the snapshots that raft wants to send: those waiting to be created, one at a time, and the number in transit.
/// The log is not truncated while any is waiting or in transit, because the receiver needs the entries that follow it.
/// After delivery, the log is kept a while longer so that the receiver can fetch them.
///
/// Guarded by its own lock, which is held only briefly.
public final class PendingSnapshots {
    /// The queue limit, as in etcd. Raft requests at most one snapshot per member, and clusters are small.
    static final int MAX_WAITING = 16;

    /// How long the raft log is retained after a snapshot is delivered, as in etcd.
    static final long RETAIN_AFTER_DELIVERY_NANOS = 30_000_000_000L;

    @GuardedBy("this")
    private final ArrayDeque<Message.InstallSnapshot> queued = new ArrayDeque<>();

    @GuardedBy("this")
    private boolean creating;

    @GuardedBy("this")
    private int inFlight;

    /// The retention deadlines of delivered snapshots, earliest first.
    @GuardedBy("this")
    private final ArrayDeque<Long> retentionDeadlines = new ArrayDeque<>();

    /// Queues a request. Returns false if the queue is full, in which case the caller must report the failure to raft.
    public synchronized boolean add(Message.InstallSnapshot request) {
        if (queued.size() >= MAX_WAITING) {
            return false;
        }
        queued.add(request);
        return true;
    }

    /// Returns the next snapshot to create, or null if there is none or one is being created. The caller must call
    /// [#creationFinished] after each non-null result.
    public synchronized Message.@Nullable InstallSnapshot next() {
        if (creating) {
            return null;
        }
        var next = queued.poll();
        creating = next != null;
        return next;
    }

    /// Records that the current snapshot was created or abandoned.
    public synchronized void creationFinished() {
        creating = false;
    }

    /// Records that a snapshot was passed to the [dev.cetera.node.spi.RaftTransport].
    public synchronized void sendStarted() {
        inFlight++;
    }

    /// Records the outcome that the transport reported for a snapshot.
    public synchronized void sendFinished(boolean delivered, long nowNanos) {
        inFlight--;
        if (delivered) {
            retentionDeadlines.add(nowNanos + RETAIN_AFTER_DELIVERY_NANOS);
        }
    }

    /// Returns the number of snapshots that are queued, being created or in flight.
    public synchronized int pendingCount() {
        return queued.size() + (creating ? 1 : 0) + inFlight;
    }

    /// Returns whether the raft log must not be compacted now.
    synchronized boolean mustRetainLog(long nowNanos) {
        while (!retentionDeadlines.isEmpty() && nowNanos - retentionDeadlines.peek() >= 0) {
            retentionDeadlines.remove();
        }
        return creating || !queued.isEmpty() || inFlight > 0 || !retentionDeadlines.isEmpty();
    }
}
