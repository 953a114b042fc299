package dev.cetera.lab.sim;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Tracks the running seeds, each on its own thread, to detect those stuck in a loop or a deadlock, which cannot report
/// that themselves. Guarded by its own monitor.
final class SeedWatchdog {
    /// The number of polls, one per second, that a seed may take; shrinking a history takes minutes. Counting polls
    /// instead of time ignores periods in which the process is suspended.
    static final int PATIENCE = 900;

    /// A running seed.
    ///
    /// @param since the poll count when it began
    private record Run(long seed, int members, int since) {}

    @GuardedBy("this")
    private final Map<Thread, Run> runs = new HashMap<>();

    @GuardedBy("this")
    private int polls;

    /// Registers a seed for the current thread.
    synchronized void begin(long seed, int members) {
        runs.put(Thread.currentThread(), new Run(seed, members, polls));
    }

    synchronized void end() {
        runs.remove(Thread.currentThread());
    }

    /// Polls the running seeds. Returns the seed and stack traces of one that is stuck, or null.
    synchronized @Nullable String stuck() {
        polls++;
        for (var one : runs.entrySet()) {
            var run = one.getValue();
            if (polls - run.since() > PATIENCE) {
                return "seed " + run.seed() + " does not end; replay it with '"
                        + SimulationFailure.replay(run.seed(), run.members()) + "'. Stack traces:\n"
                        + stackTraces(one.getKey());
            }
        }
        return null;
    }

    /// Returns the stack traces of the stuck thread and of every [SimThread], for which it may be waiting.
    private static String stackTraces(Thread stuck) {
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
