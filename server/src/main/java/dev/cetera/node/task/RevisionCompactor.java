package dev.cetera.node.task;

import java.util.concurrent.TimeUnit;

/// Retains a fixed number of revisions and compacts all older ones every five minutes.
final class RevisionCompactor implements Compactor {
    private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(5);

    private final long retainedRevisions;
    private long nextCompactionNanos;
    private volatile long proposedRevision;
    private volatile long compactedRevision;
    private volatile boolean inFlight;

    RevisionCompactor(long retainedRevisions, long nowNanos) {
        this.retainedRevisions = retainedRevisions;
        this.nextCompactionNanos = nowNanos + INTERVAL_NANOS;
    }

    @Override
    public long dueRevision(long nowNanos, long revision, Role role) {
        if (inFlight || nowNanos - nextCompactionNanos < 0) {
            return 0;
        }
        nextCompactionNanos = nowNanos + INTERVAL_NANOS;
        long target = revision - retainedRevisions;
        if (role == Role.PASSIVE || target <= 0 || target == compactedRevision) {
            return 0;
        }
        proposedRevision = target;
        inFlight = true;
        return target;
    }

    @Override
    public void succeeded() {
        compactedRevision = proposedRevision;
        inFlight = false;
    }

    @Override
    public void failed() {
        inFlight = false;
    }

    @Override
    public String retention() {
        return retainedRevisions + " revisions";
    }

    @Override
    public long retryNanos() {
        return INTERVAL_NANOS;
    }
}
