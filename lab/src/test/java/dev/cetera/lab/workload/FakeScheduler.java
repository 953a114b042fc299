package dev.cetera.lab.workload;

import java.util.Comparator;
import java.util.PriorityQueue;

/// A scheduler whose time the test advances.
final class FakeScheduler implements Scheduler {
    static final long MILLISECOND = 1_000_000;
    static final long SECOND = 1_000_000_000;

    private record Event(long nanos, long sequence, Runnable task) {}

    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::nanos).thenComparingLong(Event::sequence));
    private long now;
    private long nextSequence;

    @Override
    public long now() {
        return now;
    }

    @Override
    public void schedule(long delayNanos, Runnable task) {
        events.add(new Event(now + delayNanos, nextSequence++, task));
    }

    void advance(long nanos) {
        long endNanos = now + nanos;
        for (var next = events.peek(); next != null && next.nanos() <= endNanos; next = events.peek()) {
            events.remove();
            now = next.nanos();
            next.task().run();
        }
        now = endNanos;
    }
}
