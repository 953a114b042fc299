package dev.cetera.launcher;

import java.time.Duration;

/// Starts a concurrent garbage collection at a fixed interval, as Go's runtime does.
///
/// G1 marks the old generation only when that is nearly full, and then sizes the heap by its use, garbage included.
/// Under a light load each cycle would therefore enlarge the heap. G1's own periodic collection needs an idle process.
final class PeriodicCollection {
    /// `bin/jvm.sh` sets this property together with the option that makes [System#gc] concurrent.
    private static final String INTERVAL_SECONDS = "cetera.gc.interval";

    private PeriodicCollection() {}

    static void startIfConfigured() {
        long seconds = Long.getLong(INTERVAL_SECONDS, 0);
        if (seconds > 0) {
            Thread.ofPlatform().name("periodic-gc").daemon().start(() -> collectEvery(Duration.ofSeconds(seconds)));
        }
    }

    private static void collectEvery(Duration interval) {
        try {
            while (true) {
                Thread.sleep(interval);
                System.gc();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
