package dev.cetera.lab.differential;

/// A failure found in a replay.
///
/// @param subject a short name for what differs, such as a method; together with the kind, it identifies a failure
///     while its script is shrunk
record Finding(Kind kind, String subject, String details) {
    enum Kind {
        /// The clusters responded differently.
        RESPONSE,
        /// Members hold different data.
        STATE,
        /// A member exited or logged a panic, or a tool failed.
        CRASH,
        /// A call had no definite result, or a wait timed out. A busy machine can cause this.
        TIMEOUT
    }

    boolean isSameFailure(Finding other) {
        return kind == other.kind && subject.equals(other.subject);
    }

    @Override
    public String toString() {
        return kind + " " + subject + ": " + details;
    }
}
