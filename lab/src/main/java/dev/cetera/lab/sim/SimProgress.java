package dev.cetera.lab.sim;

/// Prints progress: as one line updated in place on a terminal, and as periodic lines otherwise. Guarded by its own
/// monitor.
final class SimProgress {
    private static final long ON_TERMINAL_NANOS = 200_000_000L;
    private static final long ELSEWHERE_NANOS = 10_000_000_000L;
    private static final String CLEAR = "\r\u001b[K";

    private final String goal;
    private final boolean terminal;
    private final long started = System.nanoTime();
    private long shownAt = started;
    private long done;

    private SimProgress(String goal, boolean terminal) {
        this.goal = goal;
        this.terminal = terminal;
    }

    /// Starts the progress display.
    ///
    /// @param goal the text after the seed count, such as `of 1000 seeds`
    static SimProgress start(String goal, boolean terminal) {
        return new SimProgress(goal, terminal);
    }

    double seconds() {
        return (System.nanoTime() - started) / 1e9;
    }

    /// Records a completed seed.
    ///
    /// @param sum the sum of the reports so far
    synchronized void done(Report sum) {
        done++;
        long now = System.nanoTime();
        if (now - shownAt < (terminal ? ON_TERMINAL_NANOS : ELSEWHERE_NANOS)) {
            return;
        }
        shownAt = now;
        var line = "%d %s, %.1f a second".formatted(done, goal, done / seconds());
        if (sum.all("outcomes") > 0) { // the simulation of autopilot has none of these counts
            line += ", %d requests answered, %d faults, %d watch events"
                    .formatted(sum.of("outcomes", "answered"), sum.all("faults"), sum.of("watches", "events"));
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
