package dev.cetera.ctl.command.service;

import dev.cetera.ctl.doctor.FindingsPrinter;
import java.io.PrintStream;
import java.time.Duration;

/// Prints the plan and the steps of a move. Names, paths and journal lines are users' text, so control characters are
/// escaped. A failed write is ignored, so that a closed pipe does not interrupt a move. Confined to one thread.
final class Progress {
    private static final Duration REPEAT_INTERVAL = Duration.ofSeconds(10);

    private final PrintStream out;
    private long stepStart = System.nanoTime();
    private long lastPrinted = stepStart;
    private String lastReason = "";

    Progress(PrintStream out) {
        this.out = out;
    }

    void line(String text) {
        out.println(FindingsPrinter.escape(text));
        out.flush();
        stepStart = System.nanoTime();
        lastReason = "";
    }

    /// Prints one fact of the plan.
    void fact(String label, Object value) {
        line("  %-10s %s".formatted(label + ":", value));
    }

    /// Prints what the current step waits for, if that has changed or was not printed recently.
    void waiting(String reason) {
        long now = System.nanoTime();
        if (!reason.equals(lastReason) || now - lastPrinted > REPEAT_INTERVAL.toNanos()) {
            out.println("  " + Duration.ofNanos(now - stepStart).toSeconds() + " s: " + FindingsPrinter.escape(reason));
            out.flush();
            lastReason = reason;
            lastPrinted = now;
        }
    }
}
