package dev.cetera.lab.check;

import dev.cetera.lab.history.History;

/// Thrown when a history violates a guarantee.
public final class Violation extends AssertionError {
    private static final long serialVersionUID = 1;

    /// The number of trailing history lines in the message. [#transcript] returns all of them.
    private static final int MAX_LINES = 80;

    private final String guarantee;
    private final String description;
    private final transient History history;

    /// The violation found in the shrunk history; empty if it is the same as the original.
    private final String shrunkDescription;

    /// Creates a violation.
    ///
    /// @param guarantee the checker's name, such as `StrictSerializability` or `WatchUnique`
    /// @param description a description of the violation
    /// @param history the failing history
    public Violation(String guarantee, String description, History history) {
        this(guarantee, description, history, "");
    }

    private Violation(String guarantee, String description, History history, String shrunkDescription) {
        super(guarantee + ": " + description);
        this.guarantee = guarantee;
        this.description = description;
        this.history = history;
        this.shrunkDescription = shrunkDescription;
    }

    /// Returns this violation with a smaller history that violates the same guarantee. If that history fails
    /// differently, the message includes both descriptions.
    Violation withShrunkHistory(Violation shrunk) {
        var otherDescription = shrunk.description.equals(description) ? "" : shrunk.description;
        var combined = new Violation(guarantee, description, shrunk.history, otherDescription);
        combined.setStackTrace(getStackTrace());
        return combined;
    }

    /// Returns the name of the checker that failed.
    public String guarantee() {
        return guarantee;
    }

    /// Returns the description of the violation.
    public String description() {
        return description;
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
                + (shrunkDescription.isEmpty() ? "" : "in the shrunk history: " + shrunkDescription + "\n")
                + (skipped == 0 ? "" : skipped + " lines omitted\n")
                + String.join("\n", lines.subList(skipped, lines.size()));
    }
}
