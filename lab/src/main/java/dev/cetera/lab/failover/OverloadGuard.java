package dev.cetera.lab.failover;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Fails a run in which the lab's threads were stalled for seconds. Calls then fail on both sides alike, so the run
/// would pass without showing anything. Thread-safe.
final class OverloadGuard implements AutoCloseable {
    private static final Duration MAX_STALL = Duration.ofSeconds(3);

    private volatile boolean closed;
    private volatile boolean stalled;

    OverloadGuard() {
        Thread.startVirtualThread(() -> {
            while (!closed && !stalled) {
                long startNanos = System.nanoTime();
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(200));
                stalled = System.nanoTime() - startNanos > MAX_STALL.toNanos();
            }
        });
    }

    @Override
    public void close() throws IOException {
        closed = true;
        if (stalled) {
            throw new IOException(
                    "the machine is overloaded: the lab stalled for over " + MAX_STALL.toSeconds() + " s");
        }
    }
}
