package dev.cetera.lab.differential;

import java.util.function.Predicate;

/// How a replay treats the calls to which a [KnownDifference] applies.
sealed interface Rule {
    /// The call is sent to neither cluster, because it would give them different states.
    record Skipped(Predicate<Situation> applies) implements Rule {}

    /// The call would crash Go members or make members diverge, so a Go member must not receive it. It is sent only
    /// if `guarded` holds, and is then treated as [Rejected].
    record Harmful(Predicate<Situation> applies, Predicate<Situation> guarded, String error) implements Rule {
        Harmful(Predicate<Situation> applies, String error) {
            this(applies, Situation::isSentToCetera, error);
        }
    }

    /// Cetera may reject the call with an error that matches the regular expression. The call is then not sent to
    /// the all-Go cluster, and the next state comparison verifies that it had no effect.
    record Rejected(Predicate<Situation> applies, String error) implements Rule {}

    /// The call is sent to both clusters, and the outcomes may differ as `tolerance` allows.
    record Tolerated(Tolerance tolerance) implements Rule {}

    interface Tolerance {
        boolean accepts(Situation situation, Outcome mixed, Outcome reference);
    }
}
