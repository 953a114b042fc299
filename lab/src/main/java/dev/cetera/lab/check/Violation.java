package dev.cetera.lab.check;

import dev.cetera.lab.history.History;

/// Thrown when a history violates a guarantee.
public final class Violation extends AssertionError {
    private static final long serialVersionUID = 1;

    /// The number of trailing history lines in the message. [#transcript] returns all of them.
    private static final int MAX_LINES = 80;

    private final String guarantee;
    private final String complaint;
    private final transient History history;

    /// The violation found in the shrunk history; empty if it is the same as the original.
    private final String complaintOfSmallest;

    /// Creates a violation.
    ///
    /// @param guarantee the checker's name, such as `StrictSerializability` or `WatchUnique`
    /// @param complaint a description of the violation
    /// @param history the failing history
    public Violation(String guarantee, String complaint, History history) {
        this(guarantee, complaint, history, "");
    }

    private Violation(String guarantee, String complaint, History history, String complaintOfSmallest) {
        super(guarantee + ": " + complaint);
        this.guarantee = guarantee;
        this.complaint = complaint;
        this.history = history;
        this.complaintOfSmallest = complaintOfSmallest;
    }

    /// Returns this violation with a smaller history that violates the same guarantee. If that history fails
    /// differently, the message includes both descriptions.
    Violation withShrunkHistory(Violation smaller) {
        var other = smaller.complaint.equals(complaint) ? "" : smaller.complaint;
        var shown = new Violation(guarantee, complaint, smaller.history, other);
        shown.setStackTrace(getStackTrace());
        return shown;
    }

    /// Returns the name of the checker that failed.
    public String guarantee() {
        return guarantee;
    }

    /// Returns the description of the violation.
    public String complaint() {
        return complaint;
    }

    /// Returns the smallest failing history found.
    public History history() {
        return history;
    }

    /// Returns the history as text, with one line per operation and per watch response, as in `#7 12.000ms-13.500ms
    /// client 2 at m1: put k v --prev-kv -> rev 5, OK`.
    public String transcript() {
        return Transcript.of(history);
    }

    /// Returns the description, followed by the end of the history.
    @Override
    public String getMessage() {
        var lines = transcript().lines().toList();
        int skipped = Math.max(0, lines.size() - MAX_LINES);
        return super.getMessage() + "\n"
                + (complaintOfSmallest.isEmpty() ? "" : "in the shrunk history: " + complaintOfSmallest + "\n")
                + (skipped == 0 ? "" : skipped + " lines omitted\n")
                + String.join("\n", lines.subList(skipped, lines.size()));
    }
}
