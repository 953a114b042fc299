package dev.cetera.lab.failover;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;

/// A client that only watches until its member is cut off, and then begins to lock, to campaign and to watch another
/// key. These may fail, but it must not hold a lock or a leadership without noticing. Thread-safe.
final class LateClient {
    private static final Duration TTL = Duration.ofSeconds(5);

    private final String name;
    private final Driver driver;
    private final StreamLog watch = new StreamLog();
    private volatile Map<String, Future<?>> acquisitions = Map.of();

    LateClient(String name, Driver driver) {
        this.name = name;
        this.driver = driver;
    }

    void begin(SharedKeys keys, ExecutorService tasks) {
        keys.block(SharedKeys.LATE_LOCK + name);
        keys.block(SharedKeys.LATE_ELECTION + name);
        acquisitions = Map.of(
                SharedKeys.LATE_LOCK,
                        tasks.submit(() -> {
                            driver.lock(SharedKeys.LATE_LOCK + name, TTL, new StreamLog());
                            return true;
                        }),
                SharedKeys.LATE_ELECTION,
                        tasks.submit(() -> {
                            driver.campaign(SharedKeys.LATE_ELECTION + name, TTL);
                            return true;
                        }));
        var _ = tasks.submit(() -> {
            driver.watch(SharedKeys.BUSY, watch);
            return true;
        });
    }

    /// Makes it the first waiter.
    void unblock(SharedKeys keys) {
        acquisitions.keySet().forEach(prefix -> keys.unblock(prefix + name));
    }

    void judgeDuringFault(SharedKeys keys, Outcomes outcomes) {
        acquisitions.forEach((prefix, acquisition) -> outcomes.of(name)
                .record(
                        "blocks no other waiter of " + prefix,
                        !keys.owners(prefix).contains(name) || acquisition.isDone(),
                        "is first, and still waits"));
    }

    boolean isSettled(long busyVersion) {
        return watch.hasReached(busyVersion) || watch.endCause() != null;
    }

    void judge(long busyVersion, Outcomes outcomes) {
        outcomes.of(name)
                .record(
                        "late watch survives",
                        watch.hasReached(busyVersion),
                        Objects.requireNonNullElse(watch.endCause(), "stalled"));
    }
}
