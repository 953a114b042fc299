package dev.cetera.lab.sim;

import dev.cetera.loop.TimeSource;

/// A member's clocks. The monotonic clock drifts at a constant rate; the wall clock can also jump. Confined to the
/// simulation thread.
final class MemberClock implements TimeSource {
    /// The rate of a clock without drift.
    static final long TRUE = 1_000_000;

    private static final long ORIGIN = 1_000 * EventQueue.SECOND;
    private static final long UNIX_ORIGIN = 1_700_000_000 * EventQueue.SECOND;

    private final EventQueue eventQueue;

    /// The clock's rate, in millionths of simulation time.
    private final long rate;

    private long jump;

    MemberClock(EventQueue eventQueue, long rate) {
        this.eventQueue = eventQueue;
        this.rate = rate;
    }

    @Override
    public long nanos() {
        return at(eventQueue.now());
    }

    /// Returns this clock's reading at a simulation time.
    long at(long trueNanos) {
        return ORIGIN + trueNanos / 1_000_000 * rate + trueNanos % 1_000_000 * rate / 1_000_000;
    }

    @Override
    public long unixNanos() {
        return UNIX_ORIGIN + nanos() + jump;
    }

    /// Interrupts the caller, because no simulation time can pass while it blocks.
    @Override
    public void sleep(long millis) throws InterruptedException {
        throw new InterruptedException();
    }

    /// Returns whether this clock has no drift.
    boolean isTrue() {
        return rate == TRUE;
    }

    void jump(long nanos) {
        jump += nanos;
    }

    /// Converts a duration on this clock to simulation time.
    long trueNanos(long own) {
        return own * 1_000_000 / rate;
    }
}
