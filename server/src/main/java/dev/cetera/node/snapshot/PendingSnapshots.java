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
    /// As in etcd. A cluster has few members, and raft asks for one snapshot each.
    static final int MAX_WAITING = 16;

    /// As in etcd.
    static final long HELD_AFTER_NANOS = 30_000_000_000L;

    @GuardedBy("this")
    private final ArrayDeque<Message.InstallSnapshot> waiting = new ArrayDeque<>();

    @GuardedBy("this")
    private boolean making;

    @GuardedBy("this")
    private int underWay;

    /// When each of those that arrived stops to count, the first one first.
    @GuardedBy("this")
    private final ArrayDeque<Long> arrived = new ArrayDeque<>();

    /// Takes a request in; false when too many wait, and raft must be told that it failed.
    public synchronized boolean add(Message.InstallSnapshot request) {
        if (waiting.size() >= MAX_WAITING) {
            return false;
        }
        waiting.add(request);
        return true;
    }

    /// The next one to make; null when there is none, or one is being made. Each one that is answered must be
    /// followed by [#made].
    public synchronized Message.@Nullable InstallSnapshot next() {
        if (making) {
            return null;
        }
        var next = waiting.poll();
        making = next != null;
        return next;
    }

    /// The one at hand is made, or was given up.
    public synchronized void made() {
        making = false;
    }

    /// One is handed to the [dev.cetera.node.spi.RaftTransport].
    public synchronized void left() {
        underWay++;
    }

    /// The link has reported.
    public synchronized void ended(boolean delivered, long nowNanos) {
        underWay--;
        if (delivered) {
            arrived.add(nowNanos + HELD_AFTER_NANOS);
        }
    }

    /// Snapshots that wait to be made, are being made, or are on their way.
    public synchronized int unsettled() {
        return waiting.size() + (making ? 1 : 0) + underWay;
    }

    /// Whether the log must not be cut now.
    synchronized boolean holdTheLog(long nowNanos) {
        while (!arrived.isEmpty() && nowNanos - arrived.peek() >= 0) {
            arrived.remove();
        }
        return making || !waiting.isEmpty() || underWay > 0 || !arrived.isEmpty();
    }
}
