package dev.cetera.lab.failover;

import dev.cetera.lab.cluster.Cluster;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

/// What one program does over one [Route], with or without requiring a leader.
///
/// It has two clients. The active one makes calls, watches the busy key and holds a lock. The idle one watches the
/// quiet key and waits for a lock, so nothing refreshes its token or advances its streams. Thread-safe.
final class Application {
    static final String KEEPS_LOCK = "keeps its lock";
    static final String WATCHES_DURING_FAULT = "busy watch has events late in the fault";

    /// Longer than any scenario, so that a waiter's outcome does not depend on its lease.
    private static final Duration WAITER_TTL = Duration.ofMinutes(30);

    /// A kind of call.
    enum Call {
        SHORT_WRITE(3),
        LONG_WRITE(60),
        SHORT_READ(5),
        LONG_READ(60);

        private final int timeoutSeconds;

        Call(int timeoutSeconds) {
            this.timeoutSeconds = timeoutSeconds;
        }
    }

    final Route route;
    final boolean requireLeader;

    private final Driver active;
    private final Driver idle;
    private final StreamLog busyWatch = new StreamLog();
    private final StreamLog quietWatch = new StreamLog();
    private final StreamLog heldLease = new StreamLog();

    /// Completes with an empty text when the lock is acquired, and otherwise with the error.
    private final CompletableFuture<String> waitResult = new CompletableFuture<>();

    /// Opens the watches.
    Application(Route route, boolean requireLeader, Callable<Driver> connector) throws Exception {
        this.route = route;
        this.requireLeader = requireLeader;
        active = watching(connector.call(), SharedKeys.BUSY, busyWatch);
        idle = watching(connector.call(), SharedKeys.QUIET, quietWatch);
    }

    static Driver watching(Driver driver, String key, StreamLog log) throws Exception {
        // The read obtains a token, and makes the member apply the key's first version.
        driver.get(key, Cluster.WAIT_TIMEOUT);
        driver.watch(key, log);
        return driver;
    }

    static String name(Object route, boolean requireLeader) {
        return route + (requireLeader ? "+leader" : "");
    }

    String name() {
        return name(route, requireLeader);
    }

    void holdLock(Duration ttl) throws Exception {
        active.lock(SharedKeys.HELD + name(), ttl, heldLease);
    }

    void waitForLock() {
        try {
            idle.lock(SharedKeys.AWAITED + name(), WAITER_TTL, new StreamLog());
            waitResult.complete("");
        } catch (Exception e) {
            waitResult.complete(Outcomes.describe(e));
        }
    }

    boolean isWaiting() {
        return !waitResult.isDone();
    }

    /// Returns the error, or an empty text after a success.
    String call(Call call) {
        var timeout = Duration.ofSeconds(call.timeoutSeconds);
        try {
            switch (call) {
                case SHORT_WRITE, LONG_WRITE -> active.put("data", timeout);
                case SHORT_READ, LONG_READ -> active.get("data", timeout);
            }
            return "";
        } catch (Exception e) {
            return Outcomes.describe(e);
        }
    }

    void judgeDuringFault(long busyVersion, Outcomes outcomes) {
        outcomes.of(name())
                .record(
                        WATCHES_DURING_FAULT,
                        busyWatch.hasReached(busyVersion),
                        Objects.requireNonNullElse(busyWatch.endCause(), "stalled"));
    }

    void judgeBeforeRelease(Outcomes outcomes) {
        outcomes.of(name())
                .record(
                        "gets no lock that is held",
                        !waitResult.getNow("waiting").isEmpty(),
                        "acquired");
    }

    /// Returns whether no stream has anything left to deliver.
    boolean isSettled(SharedKeys.Versions last) {
        return !isWaiting()
                && (busyWatch.hasReached(last.busy()) || busyWatch.endCause() != null)
                && (quietWatch.hasReached(last.quiet()) || quietWatch.endCause() != null);
    }

    void judge(SharedKeys.Versions last, Set<String> holders, Outcomes outcomes) {
        var recorder = outcomes.of(name());
        busyWatch.judge("busy watch", last.busy(), recorder);
        quietWatch.judge("quiet watch", last.quiet(), recorder);
        var loss = heldLease.endCause();
        recorder.record(KEEPS_LOCK, loss == null && holders.contains(name()), loss == null ? "expired" : loss);
        var error = waitResult.getNow("still waiting");
        recorder.record("gets the released lock", error.isEmpty(), error);
    }
}
