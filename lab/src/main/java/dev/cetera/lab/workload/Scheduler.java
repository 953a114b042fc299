package dev.cetera.lab.workload;

/// The clock and executor of a workload. It runs everything sequentially: the tasks passed to [#schedule], and the
/// callbacks of all calls made through the workload's [Endpoints].
public interface Scheduler {
    /// Returns monotonic nanoseconds since an arbitrary origin.
    long now();

    /// Runs `task` once, in `delayNanos` (at least 0) from now, and never before this method has returned.
    void schedule(long delayNanos, Runnable task);
}
