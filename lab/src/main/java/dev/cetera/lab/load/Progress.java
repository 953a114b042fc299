package dev.cetera.lab.load;

import java.io.Console;
import java.io.PrintStream;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/// Displays a run's progress on standard error. On a terminal, one line is redrawn in place; otherwise a line is
/// printed periodically.
///
/// Confined to the trial's thread.
final class Progress {
    private final PrintStream out;
    private final boolean terminal;
    private final long intervalNanos;
    private final Histogram latencies = new Histogram(3);

    private String title = "";
    private long startNanos;
    private long lastNanos;

    private Progress(PrintStream out, boolean terminal) {
        this.out = out;
        this.terminal = terminal;
        this.intervalNanos = terminal ? TimeUnit.MILLISECONDS.toNanos(500) : TimeUnit.SECONDS.toNanos(4);
    }

    static Progress onStandardError() {
        return new Progress(
                System.err,
                Optional.ofNullable(System.console()).map(Console::isTerminal).orElse(false));
    }

    /// Prints a permanent line.
    void println(String line) {
        out.println(line);
    }

    void begin(String newTitle) {
        title = newTitle;
        startNanos = System.nanoTime();
        lastNanos = startNanos;
        latencies.reset();
    }

    /// Adds an interval's latencies, and updates the status line if it is due.
    ///
    /// @param errors the number of distinct errors so far
    void tick(Histogram interval, int errors) {
        latencies.add(interval);
        long now = System.nanoTime();
        if (now - lastNanos < intervalNanos) {
            return;
        }
        String line = String.format(
                Locale.ROOT,
                "  %-28s %4d s  %,10.0f/s  p99 %8.2f ms%s",
                title,
                TimeUnit.NANOSECONDS.toSeconds(now - startNanos),
                latencies.getTotalCount() * 1e9 / (now - lastNanos),
                latencies.getValueAtPercentile(99) / 1e6,
                errors == 0 ? "" : "  ERRORS");
        if (terminal) {
            out.print("\r" + line + "\u001b[K");
            out.flush();
        } else {
            out.println(line);
        }
        lastNanos = now;
        latencies.reset();
    }

    /// Erases the status line.
    void end() {
        if (terminal) {
            out.print("\r\u001b[K");
            out.flush();
        }
    }
}
