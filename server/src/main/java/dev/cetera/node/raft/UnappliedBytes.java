package dev.cetera.node.raft;

import java.util.concurrent.atomic.AtomicLong;

/// The size of the committed entries that are not yet applied. Written by the raft loop, and readable from any thread.
public final class UnappliedBytes {
    /// Of the entries that are queued for the applier.
    final AtomicLong queued = new AtomicLong();

    /// Of the entries that stay in the log until the applier has capacity for them.
    volatile long backlog;

    /// Returns the size of all of them, in memory or in the WAL.
    public long total() {
        return queued.get() + backlog;
    }

    /// Returns whether committed entries wait in the log, because the applier is far behind.
    public boolean hasBacklog() {
        return backlog > 0;
    }
}
