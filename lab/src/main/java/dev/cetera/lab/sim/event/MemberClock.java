package dev.cetera.lab.sim.event;

import dev.cetera.loop.TimeSource;

/// A member's clocks. The monotonic clock drifts at a constant rate; the wall clock can also jump. Confined to the
/// simulation thread.
public final class MemberClock implements TimeSource {
    /// The rate of a clock without drift.
    public static final long NOMINAL_RATE = 1_000_000;

    private static final long ORIGIN = 1_000 * EventQueue.SECOND;
    private static final long UNIX_ORIGIN = 1_700_000_000 * EventQueue.SECOND;

    private final EventQueue eventQueue;

    /// The clock's rate, in millionths of simulation time.
    private final long rate;

    private long wallOffsetNanos;

    public MemberClock(EventQueue eventQueue, long rate) {
        this.eventQueue = eventQueue;
        this.rate = rate;
    }

    @Override
    public long nanos() {
        return nanosAt(eventQueue.now());
    }

    /// Returns this clock's reading at a simulation time.
    public long nanosAt(long simNanos) {
        return ORIGIN + simNanos / 1_000_000 * rate + simNanos % 1_000_000 * rate / 1_000_000;
    }

    @Override
    public long unixNanos() {
        return UNIX_ORIGIN + nanos() + wallOffsetNanos;
    }

    /// Interrupts the caller, because no simulation time can pass while it blocks.
    @Override
    public void sleep(long millis) throws InterruptedException {
        throw new InterruptedException();
    }

    /// Returns whether this clock has no drift.
    public boolean hasNoDrift() {
        return rate == NOMINAL_RATE;
    }

    public void jump(long nanos) {
        wallOffsetNanos += nanos;
    }

    /// Converts a duration on this clock to simulation time.
    public long toSimNanos(long localNanos) {
        return localNanos * 1_000_000 / rate;
    }
}
