package dev.cetera.node.task;

import dev.cetera.golang.GoDuration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/// Retains the history of a period of time. It samples the current revision ten times per period, or ten times per hour
/// if the period is longer, and compacts to the oldest sample, which is about one period old. The first compaction runs
/// after one period, and later ones every period or every hour, whichever is shorter.
final class PeriodicCompactor implements Compactor {
    private static final long HOUR_NANOS = TimeUnit.HOURS.toNanos(1);
    private static final int SAMPLES = 10;

    private final long periodNanos;
    private final long intervalNanos;
    private final long sampleIntervalNanos;
    private final int maxSamples;
    private final Deque<Long> samples = new ArrayDeque<>();

    private long nextSampleNanos;
    private boolean isFirstCompaction = true;
    private volatile long proposedNanos;
    private volatile long lastCompactionNanos;
    private volatile boolean inFlight;

    PeriodicCompactor(long periodNanos, long nowNanos) {
        this.periodNanos = periodNanos;
        this.intervalNanos = Math.min(periodNanos, HOUR_NANOS);
        this.sampleIntervalNanos = Math.max(1, intervalNanos / SAMPLES);
        this.maxSamples = (int) Math.min(Integer.MAX_VALUE, periodNanos / sampleIntervalNanos + 1);
        this.nextSampleNanos = nowNanos;
        this.lastCompactionNanos = nowNanos;
    }

    @Override
    public long dueRevision(long nowNanos, long revision, Role role) {
        if (inFlight || nowNanos - nextSampleNanos < 0) {
            return 0;
        }
        // Read the oldest sample before adding the new one, so that it is one period old.
        long oldest = samples.isEmpty() ? 0 : samples.getFirst();
        boolean isDue = nowNanos - lastCompactionNanos >= (isFirstCompaction ? periodNanos : intervalNanos);
        samples.addLast(revision);
        if (samples.size() > maxSamples) {
            samples.removeFirst();
        }
        nextSampleNanos += sampleIntervalNanos;
        if (nowNanos - nextSampleNanos >= 0) {
            nextSampleNanos = nowNanos + sampleIntervalNanos; // skip the samples missed in a pause
        }
        if (role == Role.PASSIVE || !isDue || oldest == 0) {
            return 0;
        }
        isFirstCompaction = false;
        proposedNanos = nowNanos;
        inFlight = true;
        return oldest;
    }

    @Override
    public void succeeded() {
        lastCompactionNanos = proposedNanos;
        inFlight = false;
    }

    @Override
    public void failed() {
        inFlight = false;
    }

    @Override
    public String retention() {
        return GoDuration.format(periodNanos);
    }

    @Override
    public long retryNanos() {
        return sampleIntervalNanos;
    }
}
