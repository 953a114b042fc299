package dev.cetera.lab.differential;

import java.util.function.Predicate;

/// How a replay treats the calls to which a [KnownDifference] applies.
sealed interface Rule {
    /// The call is sent to neither cluster, because it would give them different states.
    record Skipped(Predicate<Situation> applies) implements Rule {}

    /// The call would crash Go members or make members diverge, so it must not enter at one. It is sent where
    /// `guarded` holds, and treated as [Refused] there.
    record Harmful(Predicate<Situation> applies, Predicate<Situation> guarded, String error) implements Rule {
        Harmful(Predicate<Situation> applies, String error) {
            this(applies, Situation::entersAtCetera, error);
        }
    }

    /// Cetera may refuse the call with an error that matches the regular expression. The all-Go cluster then does not
    /// get the call, and the next comparison of states shows that it had no effect.
    record Refused(Predicate<Situation> applies, String error) implements Rule {}

    /// Both clusters get the call, and the outcomes may differ in this way.
    record Answered(Tolerance tolerance) implements Rule {}

    interface Tolerance {
        boolean accepts(Situation situation, Outcome mixed, Outcome reference);
    }
}
