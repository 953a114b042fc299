package dev.cetera.node.task;

import java.util.concurrent.TimeUnit;

/// Retains a fixed number of revisions and compacts all older ones every five minutes.
final class RevisionCompactor implements Compactor {
    private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(5);

    private final long kept;
    private long nextNanos;
    private volatile long asked;
    private volatile long done;
    private volatile boolean underWay;

    RevisionCompactor(long kept, long nowNanos) {
        this.kept = kept;
        this.nextNanos = nowNanos + INTERVAL_NANOS;
    }

    @Override
    public long due(long nowNanos, long revision, Role role) {
        if (underWay || nowNanos - nextNanos < 0) {
            return 0;
        }
        nextNanos = nowNanos + INTERVAL_NANOS;
        long target = revision - kept;
        if (role == Role.PASSIVE || target <= 0 || target == done) {
            return 0;
        }
        asked = target;
        underWay = true;
        return target;
    }

    @Override
    public void succeeded() {
        done = asked;
        underWay = false;
    }

    @Override
    public void failed() {
        underWay = false;
    }

    @Override
    public String retention() {
        return kept + " revisions";
    }

    @Override
    public long retryNanos() {
        return INTERVAL_NANOS;
    }
}
