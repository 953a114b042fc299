package dev.cetera.node.snapshot;

import dev.cetera.node.spi.CatchUpProgress;
import dev.cetera.node.spi.CatchUpProgress.Phase;

/// Reports the phase [Phase#REPLAY] while a member that applies entries is behind. It is behind if it has not applied
/// what was committed [#BEHIND_SAMPLES] samples ago, so the usual lag under load does not count. The finished fraction
/// is the part of the largest lag that it has made up.
///
/// Confined to the thread that samples, except [#leaderCommitted].
public final class ReplayProgress {
    static final int BEHIND_SAMPLES = 4;

    /// The samples without an applied entry after which the member counts as stalled, and not as catching up.
    static final int STALLED_SAMPLES = 20;

    private final CatchUpProgress progress;

    /// The commit indexes of the last samples, as a ring.
    private final long[] commitSamples = new long[BEHIND_SAMPLES];

    private volatile long leaderCommit;
    private int ringIndex;
    private long lastApplied;
    private int idleSamples = STALLED_SAMPLES;
    private long maxLag;

    public ReplayProgress(CatchUpProgress progress, long applied) {
        this.progress = progress;
        this.lastApplied = applied;
    }

    /// Records the commit index in an append, which may be far beyond this member's log. Thread-safe.
    public void leaderCommitted(long index) {
        leaderCommit = index;
    }

    /// Takes a sample of this member's indexes. Called at a fixed interval.
    public void sample(long commit, long applied) {
        long target = Math.max(commit, leaderCommit);
        boolean isBehind = applied < commitSamples[ringIndex];
        commitSamples[ringIndex] = target;
        ringIndex = (ringIndex + 1) % BEHIND_SAMPLES;
        idleSamples = applied > lastApplied ? 0 : Math.min(STALLED_SAMPLES, idleSamples + 1);
        lastApplied = applied;
        if (isBehind && target > applied && idleSamples < STALLED_SAMPLES) {
            maxLag = Math.max(maxLag, target - applied);
            progress.update(Phase.REPLAY, 1 - (double) (target - applied) / maxLag);
        } else if (maxLag > 0) {
            maxLag = 0;
            progress.end(Phase.REPLAY);
        }
    }
}
