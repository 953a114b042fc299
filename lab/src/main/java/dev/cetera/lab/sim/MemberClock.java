package dev.cetera.lab.sim;

import dev.cetera.loop.TimeSource;

/// The clocks of one member: the monotonic one goes at a rate of its own, the wall clock jumps besides.
/// Confined.
final class MemberClock implements TimeSource {
    /// The rate of true time.
    static final long TRUE = 1_000_000;

    private static final long ORIGIN = 1_000 * EventQueue.SECOND;
    private static final long UNIX_ORIGIN = 1_700_000_000 * EventQueue.SECOND;

    private final EventQueue eventQueue;

    /// In millionths of the true rate.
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

    /// What it showed or will show at a true time.
    long at(long trueNanos) {
        return ORIGIN + trueNanos / 1_000_000 * rate + trueNanos % 1_000_000 * rate / 1_000_000;
    }

    @Override
    public long unixNanos() {
        return UNIX_ORIGIN + nanos() + jump;
    }

    /// Whether it keeps step with all others that are true.
    boolean isTrue() {
        return rate == TRUE;
    }

    void jump(long nanos) {
        jump += nanos;
    }

    /// How much true time passes while this clock counts so much.
    long trueNanos(long own) {
        return own * 1_000_000 / rate;
    }
}
