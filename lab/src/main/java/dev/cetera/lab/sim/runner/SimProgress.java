package dev.cetera.lab.sim.runner;

import dev.cetera.lab.sim.event.Report;
/// Prints progress: as one line updated in place on a terminal, and as periodic lines otherwise. Guarded by its own
/// monitor.

final class SimProgress {
    private static final long TERMINAL_INTERVAL_NANOS = 200_000_000L;
    private static final long LOG_INTERVAL_NANOS = 10_000_000_000L;
    private static final String CLEAR = "\r\u001b[K";

    private final String suffix;
    private final boolean terminal;
    private final long startNanos = System.nanoTime();
    private long shownAt = startNanos;
    private long completed;

    private SimProgress(String suffix, boolean terminal) {
        this.suffix = suffix;
        this.terminal = terminal;
    }

    /// Starts the progress display.
    ///
    /// @param suffix the text after the seed count, such as `of 1000 seeds`
    static SimProgress start(String suffix, boolean terminal) {
        return new SimProgress(suffix, terminal);
    }

    double seconds() {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    /// Records a completed seed.
    ///
    /// @param sum the sum of the reports so far
    synchronized void onSeedCompleted(Report sum) {
        completed++;
        long now = System.nanoTime();
        if (now - shownAt < (terminal ? TERMINAL_INTERVAL_NANOS : LOG_INTERVAL_NANOS)) {
            return;
        }
        shownAt = now;
        var line = "%d %s, %.1f a second".formatted(completed, suffix, completed / seconds());
        if (sum.total("outcomes") > 0) { // the simulation of autopilot has none of these counts
            line += ", %d requests answered, %d faults, %d watch events"
                    .formatted(sum.count("outcomes", "answered"), sum.total("faults"), sum.count("watches", "events"));
        }
        if (terminal) {
            System.out.print(CLEAR + line);
            System.out.flush();
        } else {
            System.out.println(line);
        }
    }

    synchronized void stop() {
        if (terminal) {
            System.out.print(CLEAR);
        }
    }
}
