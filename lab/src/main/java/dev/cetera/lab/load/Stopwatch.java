package dev.cetera.lab.load;

import java.io.IOException;
import java.util.concurrent.TimeUnit;

/// Helpers for timing and sleeping, in seconds.
final class Stopwatch {
    private Stopwatch() {}

    /// An action to time.
    interface Step {
        void run() throws IOException, InterruptedException;
    }

    /// Sleeps for the given time.
    static void sleep(double seconds) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(Math.round(seconds * 1e9));
    }

    static double seconds(Step step) throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        step.run();
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
