package dev.cetera.lab.differential;

import dev.cetera.lab.differential.Step.Call;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/// The watches that are open in both clusters. They stay open while later calls cause events.
///
/// Confined to the thread of its [Replay].
final class Watches {
    /// etcd delivers past events at an interval of 100 ms. Until then, two streams are equal because both are empty.
    private static final Duration MINIMUM_AGE = Duration.ofMillis(150);

    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final Duration POLL = Duration.ofMillis(20);

    private record Pair(Call call, WatchStream mixed, WatchStream reference) {}

    private final List<Pair> open = new ArrayList<>();
    private long lastOpened;

    void add(Call call, WatchStream mixed, WatchStream reference) {
        open.add(new Pair(call, mixed, reference));
        lastOpened = System.nanoTime();
    }

    /// Waits until both streams of each watch have received the same, closes them, and returns the differences.
    List<Finding> compareAndClose() {
        var findings = new ArrayList<Finding>();
        if (!open.isEmpty()) {
            LockSupport.parkNanos(lastOpened + MINIMUM_AGE.toNanos() - System.nanoTime());
        }
        for (Pair pair : open) {
            try (WatchStream mixed = pair.mixed();
                    WatchStream reference = pair.reference()) {
                if (!becomeEqual(mixed, reference)) {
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

    private static boolean becomeEqual(WatchStream mixed, WatchStream reference) {
        long start = System.nanoTime();
        while (true) {
            List<String> one = mixed.received();
            List<String> other = reference.received();
            int common = Math.min(one.size(), other.size());
            if (one.equals(other)) {
                return true;
            }
            if (!one.subList(0, common).equals(other.subList(0, common))
                    || System.nanoTime() - start > PATIENCE.toNanos()) {
                return false;
            }
            LockSupport.parkNanos(POLL.toNanos());
        }
    }
}
