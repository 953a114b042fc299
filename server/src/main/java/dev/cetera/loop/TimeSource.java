package dev.cetera.loop;

/// A member's clocks, injected so that the simulator can control time.
public interface TimeSource {
    /// Returns monotonic time in nanoseconds from an arbitrary origin.
    long nanos();

    /// Returns wall-clock time in nanoseconds since the Unix epoch.
    long unixNanos();

    /// Blocks the calling thread. Only a member that is starting may do so.
    default void sleep(long millis) throws InterruptedException {
        Thread.sleep(millis);
    }

    static TimeSource system() {
        return new TimeSource() {
            @Override
            public long nanos() {
                return System.nanoTime();
            }

            @Override
            public long unixNanos() {
                return System.currentTimeMillis() * 1_000_000;
            }
        };
    }
}
