package dev.cetera.lab.failover;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Measures how soon new writes succeed while a member stays cut off. Thread-safe.
final class RecoveryProbe {
    /// Differs from the 500 ms at which clients reopen streams. In step with those, the writes would always get the
    /// same turn of a round-robin balancer.
    private static final Duration INTERVAL = Duration.ofMillis(650);

    private static final int ROUNDS = 21;

    /// More successes in a row than a balancer has while it still uses the victim.
    private static final int MIN_STREAK = 9;

    private record Write(boolean succeeded, Duration end) {}

    private final long startNanos = System.nanoTime();

    /// Writes on each route, and describes when the final streak of successes began. The times count from this
    /// object's creation, or from when HAProxy dropped the member.
    Map<Route, String> run(List<Application> applications, Haproxy haproxy) throws IOException, InterruptedException {
        var writes = new HashMap<Route, List<CompletableFuture<Write>>>();
        Duration dropped = null;
        for (int round = 1; round <= ROUNDS; round++) {
            while (elapsed().compareTo(INTERVAL.multipliedBy(round)) < 0) {
                Thread.sleep(100);
                if (dropped == null && haproxy.hasDroppedFirstMember()) {
                    dropped = elapsed();
                }
            }
            for (var application : applications) {
                var earlier = writes.computeIfAbsent(application.route, _ -> new ArrayList<>());
                // A route with one endpoint has no other member to move to, so fewer writes suffice.
                boolean isDue = application.route.path() != Route.PathKind.ONE_ENDPOINT || round > ROUNDS - 2;
                if (!application.requireLeader && isDue) {
                    earlier.add(CompletableFuture.supplyAsync(
                            () -> new Write(
                                    application
                                            .call(Application.Call.SHORT_WRITE)
                                            .isEmpty(),
                                    elapsed()),
                            Thread::startVirtualThread));
                }
            }
        }
        Thread.sleep(Duration.ofSeconds(4));
        var descriptions = new HashMap<Route, String>();
        for (var entry : writes.entrySet()) {
            descriptions.put(
                    entry.getKey(),
                    describe(entry.getValue(), entry.getKey().path().isHaproxy() ? dropped : null));
        }
        return descriptions;
    }

    private Duration elapsed() {
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    private static boolean hasSucceeded(CompletableFuture<Write> write) {
        return write.isDone() && write.join().succeeded;
    }

    private static List<Duration> finalStreak(List<CompletableFuture<Write>> writes) {
        return writes.reversed().stream()
                .takeWhile(RecoveryProbe::hasSucceeded)
                .map(write -> write.join().end)
                .toList();
    }

    private static String describe(List<CompletableFuture<Write>> writes, @Nullable Duration dropped) {
        var streak = finalStreak(writes);
        if (streak.size() < MIN_STREAK) {
            return writes.reversed().stream().limit(MIN_STREAK).anyMatch(RecoveryProbe::hasSucceeded) ? "some" : "none";
        }
        var delay = Collections.min(streak).minus(dropped == null ? Duration.ZERO : dropped);
        return String.format(Locale.ROOT, "%s %+.1f s", dropped == null ? "cut" : "drop", delay.toMillis() / 1e3);
    }
}
