package dev.cetera.lab.differential;

import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// How the [KnownDifference]s apply to one call.
///
/// @param skipReason the reason not to send the call, if there is one
/// @param harmful whether the call must not reach Go members; if Cetera admits it, the resulting failures count against
///     Cetera
/// @param allowedErrors the errors with which only the mixed cluster may reject the call
record Plan(@Nullable KnownDifference skipReason, boolean harmful, Map<KnownDifference, String> allowedErrors) {
    static Plan of(Situation situation) {
        var allowedErrors = new EnumMap<KnownDifference, String>(KnownDifference.class);
        boolean harmful = false;
        for (KnownDifference difference : KnownDifference.values()) {
            for (Rule rule : difference.rules()) {
                switch (rule) {
                    case Rule.Skipped skipped
                    when skipped.applies().test(situation) -> {
                        return new Plan(difference, false, Map.of());
                    }
                    case Rule.Harmful harmfulRule
                    when harmfulRule.applies().test(situation) -> {
                        if (!harmfulRule.guarded().test(situation)) {
                            return new Plan(difference, true, Map.of());
                        }
                        harmful = true;
                        allowedErrors.put(difference, harmfulRule.error());
                    }
                    case Rule.Rejected rejected
                    when situation.isSentToCetera() && rejected.applies().test(situation) ->
                        allowedErrors.put(difference, rejected.error());
                    default -> {}
                }
            }
        }
        return new Plan(null, harmful, allowedErrors);
    }

    /// Returns the difference that explains why the mixed cluster rejected the call, if any.
    @Nullable
    KnownDifference explainRejection(Outcome mixed) {
        return allowedErrors.entrySet().stream()
                .filter(entry -> mixed.failedWith(entry.getValue()))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(null);
    }

    /// Returns the difference that explains two outcomes, if any.
    static @Nullable KnownDifference explain(Situation situation, Outcome mixed, Outcome reference) {
        for (KnownDifference difference : KnownDifference.values()) {
            for (Rule rule : difference.rules()) {
                if (rule instanceof Rule.Tolerated(Rule.Tolerance tolerance)
                        && tolerance.accepts(situation, mixed, reference)) {
                    return difference;
                }
            }
        }
        return null;
    }
}
