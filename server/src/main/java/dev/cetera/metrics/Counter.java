package dev.cetera.metrics;

import java.util.concurrent.atomic.LongAdder;

/// A monotonically increasing metric. Thread-safe and contention-free.
public final class Counter {
    private final LongAdder count = new LongAdder();

    public void increment() {
        count.increment();
    }

    public void add(long amount) {
        count.add(amount);
    }

    public long value() {
        return count.sum();
    }
}
