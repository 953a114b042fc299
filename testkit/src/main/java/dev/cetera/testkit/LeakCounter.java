package dev.cetera.testkit;

/// Counts the unreleased buffers of one copy of Netty. The copies share no types, so each has its own
/// implementation.
///
/// Thread-safe.
interface LeakCounter {
    boolean hasUnreleased();

    /// Stops counting the buffers allocated so far.
    void reset();

    /// Throws if a buffer is unreleased. Afterwards the buffers allocated so far no longer count, so a leak is
    /// reported once.
    void checkAndReset();
}
