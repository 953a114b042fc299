package dev.cetera.lab.recipes;

import java.util.Locale;

/// What is measured. [Round] has the operations of each.
public enum Job {
    WRITES("writes, 64 threads"),
    MANY("a lock each, 64 threads"),
    WRITE("writes, 1 thread"),
    LOCK("lock and unlock, 1 client"),
    CONTENDED("one lock, 16 clients"),
    COUNTER("one counter, 32 threads"),
    CACHE("write to another client's cache"),
    SUCCESSOR("resignation to successor");

    private final String title;

    Job(String title) {
        this.title = title;
    }

    public String title() {
        return title;
    }

    /// Returns whether the result is the median delay rather than the rate.
    public boolean isDelay() {
        return this == CACHE || this == SUCCESSOR;
    }

    /// Returns the name used on the command line.
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
