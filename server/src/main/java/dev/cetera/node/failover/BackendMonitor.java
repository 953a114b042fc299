package dev.cetera.node.failover;

/// Times the backend's commits, and its backlog. Confined to the "raft" loop.
final class BackendMonitor {
    private final BackendState backend;
    private final Thresholds thresholds;
    private final StallCounter commit = new StallCounter();
    private final StallCounter backlog = new StallCounter();
    private final OverdueSyncs overdueSyncs;
    private final StallCounter full = new StallCounter();
    private long lastStep;
    private long lastProgress;
    private long promptTicks = Integer.MAX_VALUE;

    BackendMonitor(BackendState backend, Thresholds thresholds) {
        this.backend = backend;
        this.thresholds = thresholds;
        this.overdueSyncs = new OverdueSyncs(thresholds.hung() / 2, thresholds);
    }

    void tick() {
        long step = backend.commitStep();
        commit.tick(step != 0, step);
        long progress = backend.backendProgress();
        overdueSyncs.tick(step != 0, lastStep != 0 ? step != lastStep : progress != lastProgress);
        lastStep = step;
        lastProgress = progress;
        full.tick(backend.isDiskFull(), 0);
        // On a full disk, commits are attempted and fail.
        backlog.tick(backend.isBackendBusy(), progress + (backend.isDiskFull() ? 0 : step));
        promptTicks = stalledTicks() >= thresholds.linkTimeout() ? 0 : promptTicks + 1;
    }

    /// Returns the ticks for which a commit has waited for the backend's own disk.
    long commitTicks() {
        return commit.ticks();
    }

    /// Returns the ticks for which a commit or a backlog has made no progress, whatever the cause.
    long stalledTicks() {
        return Math.max(commit.ticks(), backlog.ticks());
    }

    /// Returns whether writes wait for a backend operation that is overdue. Behind a large transaction, other
    /// members can write for a while.
    boolean blocksWrites() {
        int limitTicks = backend.writesMustWait() ? thresholds.election() : thresholds.hung();
        return backend.isBackendBusy() && stalledTicks() >= limitTicks;
    }

    /// Returns whether the backend accepts writes, and has not stalled recently.
    boolean isPrompt() {
        return promptTicks >= thresholds.settle() && !backend.isBackendBusy() && !backend.isDiskFull();
    }

    /// Returns whether commits, which take two syncs, keep exceeding the request timeout.
    boolean isTooSlow() {
        return overdueSyncs.isLasting();
    }

    /// Returns whether the disk has been full for the request timeout, even if memory still hides that.
    boolean staysFull() {
        return full.ticks() >= thresholds.hung();
    }

    boolean isDiskFull() {
        return backend.isDiskFull();
    }
}
