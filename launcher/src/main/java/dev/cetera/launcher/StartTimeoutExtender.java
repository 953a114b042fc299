package dev.cetera.launcher;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Extends the supervisor's start timeout for as long as a starting member makes progress. A member that hangs still
/// times out. Thread-safe.
final class StartTimeoutExtender implements AutoCloseable {
    /// systemd's default start timeout.
    static final Duration EXTENSION = Duration.ofSeconds(90);

    static final Duration INTERVAL = Duration.ofSeconds(1);

    private final Thread thread;

    /// Starts a thread that runs until [#close].
    ///
    /// @param progressCounter returns a counter that starts at 0 and grows with the progress
    /// @param extend receives the time that the start may take from now on
    StartTimeoutExtender(LongSupplier progressCounter, Consumer<Duration> extend, Duration interval) {
        thread = Thread.ofPlatform().name("start-timeout").daemon().start(() -> {
            try {
                for (long lastSteps = 0; ; Thread.sleep(interval)) {
                    long currentSteps = progressCounter.getAsLong();
                    if (currentSteps != lastSteps) {
                        lastSteps = currentSteps;
                        extend.accept(EXTENSION);
                    }
                }
            } catch (InterruptedException _) {
                // The start has ended.
            }
        });
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
