package dev.cetera.lab.check;

import dev.cetera.lab.history.History;
import java.util.HashSet;
import java.util.Set;

/// Runs all checkers that need only a history.
public final class Checks {
    private static final int MAX_EXCLUDED_EXPIRIES = 20;

    private Checks() {}

    /// Checks a history against every guarantee.
    ///
    /// @return the linearization; the caller must check [Linearization#isDecided]
    /// @throws Violation for the first violated guarantee, with the smallest failing history found
    public static Linearization check(History history, TimeTolerance timeTolerance) {
        try {
            return checkOnce(history, timeTolerance);
        } catch (Violation violation) {
            throw violation.withShrunkHistory(HistoryShrinker.shrink(violation, timeTolerance));
        }
    }

    /// Like [#check], but does not shrink the history of a violation.
    static Linearization checkOnce(History history, TimeTolerance timeTolerance) {
        return checkOnce(history, timeTolerance, StrictSerializability.MAX_STEPS);
    }

    static Linearization checkOnce(History history, TimeTolerance timeTolerance, int maxSteps) {
        RevisionAlgebra.check(history);
        AccessRules.check(history);
        var linearization = StrictSerializability.check(history, Set.of(), maxSteps);
        var excluded = new HashSet<LeaseExpiry>();
        while (linearization.isDecided()) {
            WatchGuarantees.check(history, linearization);
            var tentativeViolation = LeaseRules.check(history, linearization, timeTolerance);
            if (tentativeViolation == null) {
                return linearization;
            }
            // The cause of an unobserved revision is a guess. Retry with this lease expiry excluded.
            if (excluded.size() == MAX_EXCLUDED_EXPIRIES || !excluded.add(tentativeViolation.expiry())) {
                throw tentativeViolation.violation();
            }
            try {
                linearization = StrictSerializability.check(history, excluded, maxSteps);
            } catch (Violation _) {
                throw tentativeViolation.violation();
            }
        }
        return linearization;
    }
}
