package dev.cetera.loop;

/// A periodic task whose runs do not pile up. After a process pause, an executor performs all missed runs at once; this
/// class lets only the first through.
///
/// Confined to the scheduler thread.
public final class CoalescingTicker implements Runnable {
    private final Runnable task;
    private final TimeSource time;
    private final long minIntervalNanos;
    private long lastRunNanos;

    /// Wraps a periodic task.
    ///
    /// @param periodMillis the task's period; a run within half a period of the previous one is dropped
    public CoalescingTicker(Runnable task, TimeSource time, long periodMillis) {
        this.task = task;
        this.time = time;
        this.minIntervalNanos = periodMillis * 1_000_000 / 2;
        this.lastRunNanos = time.nanos() - minIntervalNanos;
    }

    @Override
    public void run() {
        long now = time.nanos();
        if (now - lastRunNanos >= minIntervalNanos) {
            lastRunNanos = now;
            task.run();
        }
    }
}
