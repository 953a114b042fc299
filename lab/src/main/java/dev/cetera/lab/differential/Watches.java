package dev.cetera.lab.differential;

import dev.cetera.lab.differential.Step.Call;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/// The watches that are open in both clusters. They stay open while later calls cause events.
///
/// Confined to the thread of its [Replay].
final class Watches {
    /// The minimum time that a watch stays open. etcd syncs past events every 100 ms, and until then both streams
    /// are trivially equal.
    private static final Duration MINIMUM_AGE = Duration.ofMillis(150);

    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final Duration POLL = Duration.ofMillis(20);

    private record Pair(Call call, WatchStream mixed, WatchStream reference) {}

    private final List<Pair> open = new ArrayList<>();
    private long lastOpenedNanos;

    void add(Call call, WatchStream mixed, WatchStream reference) {
        open.add(new Pair(call, mixed, reference));
        lastOpenedNanos = System.nanoTime();
    }

    /// Waits until both streams of each watch have received the same events, cancels them, and returns the differences.
    List<Finding> compareAndClose() {
        var findings = new ArrayList<Finding>();
        if (!open.isEmpty()) {
            LockSupport.parkNanos(lastOpenedNanos + MINIMUM_AGE.toNanos() - System.nanoTime());
        }
        for (Pair pair : open) {
            try (WatchStream mixed = pair.mixed();
                    WatchStream reference = pair.reference()) {
                if (!awaitEqual(mixed::received, reference::received, 0) || !cancellationsMatch(mixed, reference)) {
                    findings.add(new Finding(
                            Finding.Kind.RESPONSE,
                            "watch events",
                            ScriptFormat.print(pair.call()) + "\n  mixed:  " + mixed.received() + "\n  all-Go: "
                                    + reference.received()));
                }
            }
        }
        open.clear();
        return findings;
    }

    /// Returns whether both streams respond identically to a cancel request. Watches from a past revision are
    /// skipped, because the server cancels them if the revision is compacted, which races with the request.
    private static boolean cancellationsMatch(WatchStream mixed, WatchStream reference) {
        if (mixed.startsInThePast()) {
            return true;
        }
        mixed.cancelWatcher();
        reference.cancelWatcher();
        return awaitEqual(mixed::cancellation, reference::cancellation, 1);
    }

    /// Returns whether two growing lists become equal, with at least `minimum` elements.
    private static boolean awaitEqual(Supplier<List<String>> first, Supplier<List<String>> second, int minimum) {
        long start = System.nanoTime();
        while (true) {
            List<String> firstItems = first.get();
            List<String> secondItems = second.get();
            int commonLength = Math.min(firstItems.size(), secondItems.size());
            if (commonLength >= minimum && firstItems.equals(secondItems)) {
                return true;
            }
            if (!firstItems.subList(0, commonLength).equals(secondItems.subList(0, commonLength))
                    || System.nanoTime() - start > TIMEOUT.toNanos()) {
                return false;
            }
            LockSupport.parkNanos(POLL.toNanos());
        }
    }
}
