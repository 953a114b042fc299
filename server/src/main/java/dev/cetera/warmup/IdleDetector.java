package dev.cetera.warmup;

import java.time.Duration;

/// Decides from samples of a member's load whether the warm-up may use the processors.
///
/// Any request counts, because a rate would not do: clients that the warm-up slows down no longer reach it. Each
/// interruption doubles the quiet period, so that a client with rare requests meets the warm-up only a few times.
///
/// Confined to one thread.
public final class IdleDetector {
    /// Also lets the rest of a new cluster finish its start, which may use the same processors.
    private static final Duration FIRST_QUIET_PERIOD = Duration.ofMillis(700);

    private long quietPeriodNanos = FIRST_QUIET_PERIOD.toNanos();
    private long lastBusyNanos;
    private long lastRequests;
    private boolean idle;

    /// Creates a detector whose first quiet period begins now.
    public IdleDetector(long nowNanos, long requests) {
        lastBusyNanos = nowNanos;
        lastRequests = requests;
    }

    /// Records a sample, and returns whether no request has arrived or waited during the quiet period.
    ///
    /// @param requests the number of requests so far
    /// @param inFlight the number of them that wait for their response
    public boolean sample(long nowNanos, long requests, long inFlight) {
        if (requests != lastRequests || inFlight > 0) {
            lastRequests = requests;
            lastBusyNanos = nowNanos;
            if (idle) {
                quietPeriodNanos *= 2;
            }
        }
        idle = nowNanos - lastBusyNanos >= quietPeriodNanos;
        return idle;
    }
}
