package dev.cetera.lab.check;

import dev.cetera.lab.history.History;
import java.util.HashSet;
import java.util.Set;

/// All promises at once.
public final class Checks {
    private static final int MAX_DOUBTS = 20;

    private Checks() {}

    /// Holds a history against every promise.
    ///
    /// @return what happened; to be asked whether it [is decided][Linearization#isDecided]
    /// @throws Violation of the first promise that is found broken, with the smallest history that still
    ///     breaks it
    public static Linearization check(History history, TimeTolerance timeTolerance) {
        try {
            return checkOnce(history, timeTolerance);
        } catch (Violation violation) {
            throw violation.shownBy(HistoryShrinker.shrink(violation, timeTolerance));
        }
    }

    /// As [#check], and a violation carries the whole history.
    static Linearization checkOnce(History history, TimeTolerance timeTolerance) {
        return checkOnce(history, timeTolerance, StrictSerializability.MAX_STEPS);
    }

    static Linearization checkOnce(History history, TimeTolerance timeTolerance, int maxSteps) {
        RevisionAlgebra.check(history);
        AccessRules.check(history);
        var linearization = StrictSerializability.check(history, Set.of(), maxSteps);
        var excluded = new HashSet<LeaseEnd>();
        while (linearization.isDecided()) {
            WatchGuarantees.check(history, linearization);
            var tentativeViolation = LeaseRules.check(history, linearization, timeTolerance);
            if (tentativeViolation == null) {
                return linearization;
            }
            // Who made a revision that nobody saw may be anybody's guess: is there a story without this one?
            if (excluded.size() == MAX_DOUBTS || !excluded.add(tentativeViolation.end())) {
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
