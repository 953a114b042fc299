package dev.cetera.lab.sim.runner;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.lab.sim.event.SimThread;
import dev.cetera.lab.sim.event.SimulationFailure;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Tracks the running seeds, each on its own thread, to detect those stuck in a loop or a deadlock, which cannot report
/// that themselves. Guarded by its own monitor.
final class SeedWatchdog {
    /// The number of polls, one per second, that a seed may take; shrinking a history takes minutes. Counting polls
    /// instead of time ignores periods in which the process is suspended.
    static final int MAX_POLLS = 900;

    /// A running seed.
    ///
    /// @param startPoll the poll count when it began
    private record Run(long seed, int members, int startPoll) {}

    @GuardedBy("this")
    private final Map<Thread, Run> runs = new HashMap<>();

    @GuardedBy("this")
    private int polls;

    /// Registers a seed for the current thread.
    synchronized void register(long seed, int members) {
        runs.put(Thread.currentThread(), new Run(seed, members, polls));
    }

    synchronized void unregister() {
        runs.remove(Thread.currentThread());
    }

    /// Polls the running seeds. Returns the seed and stack traces of one that is stuck, or null.
    synchronized @Nullable String pollForStuckSeed() {
        polls++;
        for (var entry : runs.entrySet()) {
            var run = entry.getValue();
            if (polls - run.startPoll() > MAX_POLLS) {
                return "seed " + run.seed() + " does not end; replay it with '"
                        + SimulationFailure.replayCommand(run.seed(), run.members()) + "'. Stack traces:\n"
                        + stackTraces(entry.getKey());
            }
        }
        return null;
    }

    /// Returns the stack traces of the stuck thread and of every [SimThread], for which it may be waiting.
    private static String stackTraces(Thread stuckThread) {
        var text = new StringBuilder();
        Thread.getAllStackTraces().forEach((thread, frames) -> {
            if (thread == stuckThread || thread.getName().equals(SimThread.NAME)) {
                text.append(thread.getName()).append('\n');
                for (var frame : frames) {
                    text.append("    at ").append(frame).append('\n');
                }
            }
        });
        return text.toString();
    }
}
