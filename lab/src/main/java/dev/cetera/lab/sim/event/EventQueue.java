package dev.cetera.lab.sim.event;

import java.util.Comparator;
import java.util.PriorityQueue;

/// The simulation's global time and its scheduled events. Simultaneous events run in the order in which they were
/// scheduled, so runs are deterministic. Confined to the simulation thread.
public final class EventQueue {
    public static final long MICROSECOND = 1_000;
    public static final long MILLISECOND = 1_000_000;
    public static final long SECOND = 1_000_000_000;

    /// A scheduled action, which may fail the simulation.
    @FunctionalInterface
    public interface Action {
        void run() throws Exception;
    }

    private record Event(long nanos, long sequence, Action action) {}

    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::nanos).thenComparingLong(Event::sequence));
    private long now;
    private long nextSequence;

    /// Returns the nanoseconds since the simulation began.
    public long now() {
        return now;
    }

    public void schedule(long delayNanos, Action action) {
        scheduleAt(now + delayNanos, action);
    }

    /// Schedules an action. A time in the past means now.
    public void scheduleAt(long nanos, Action action) {
        events.add(new Event(Math.max(now, nanos), nextSequence++, action));
    }

    /// Runs all events up to `nanos` and advances the clock to it.
    public void runUntil(long nanos) throws Exception {
        for (var next = events.peek(); next != null && next.nanos() <= nanos; next = events.peek()) {
            step();
        }
        now = nanos;
    }

    /// Runs the next event. The queue is never empty while a member is running.
    void step() throws Exception {
        var next = events.remove();
        now = next.nanos();
        next.action().run();
    }
}
