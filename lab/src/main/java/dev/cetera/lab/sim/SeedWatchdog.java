package dev.cetera.lab.sim;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Tracks the running seeds, each on its own thread, to detect those stuck in a loop or a deadlock, which cannot report
/// that themselves. Guarded by its own monitor.
final class SeedWatchdog {
    /// So many looks, one a second, a seed may take: making a history small takes minutes. Looks are counted and
    /// not time, as nobody looks while the process is stopped.
    static final int PATIENCE = 900;

    /// @param since how often anybody had looked when it began
    private record Run(long seed, int members, int since) {}

    @GuardedBy("this")
    private final Map<Thread, Run> runs = new HashMap<>();

    @GuardedBy("this")
    private int looks;

    /// In this thread.
    synchronized void begin(long seed, int members) {
        runs.put(Thread.currentThread(), new Run(seed, members, looks));
    }

    synchronized void end() {
        runs.remove(Thread.currentThread());
    }

    /// Looks whether one does not end, and says which, and where it is.
    synchronized @Nullable String stuck() {
        looks++;
        for (var one : runs.entrySet()) {
            var run = one.getValue();
            if (looks - run.since() > PATIENCE) {
                return "seed " + run.seed() + " does not end; replay it with '"
                        + SimulationFailure.replay(run.seed(), run.members()) + "'. It is at\n" + place(one.getKey());
            }
        }
        return null;
    }

    /// With all that is done in a [SimThread]: the seed may wait for that.
    private static String place(Thread stuck) {
        var text = new StringBuilder();
        Thread.getAllStackTraces().forEach((thread, frames) -> {
            if (thread == stuck || thread.getName().equals(SimThread.NAME)) {
                text.append(thread.getName()).append('\n');
                for (var frame : frames) {
                    text.append("    at ").append(frame).append('\n');
                }
            }
        });
        return text.toString();
    }
}
