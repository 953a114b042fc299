package dev.cetera.lab.differential;

import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// How the [KnownDifference]s apply to one call.
///
/// @param skippedFor the reason not to send the call, if there is one
/// @param harmful whether the call must not reach Go members; if Cetera admits it, the resulting failures count against
///     Cetera
/// @param refusals the errors with which only the mixed cluster may reject the call
record Plan(@Nullable KnownDifference skippedFor, boolean harmful, Map<KnownDifference, String> refusals) {
    static Plan of(Situation situation) {
        var refusals = new EnumMap<KnownDifference, String>(KnownDifference.class);
        boolean harmful = false;
        for (KnownDifference known : KnownDifference.values()) {
            for (Rule rule : known.rules()) {
                switch (rule) {
                    case Rule.Skipped skipped
                    when skipped.applies().test(situation) -> {
                        return new Plan(known, false, Map.of());
                    }
                    case Rule.Harmful harm
                    when harm.applies().test(situation) -> {
                        if (!harm.guarded().test(situation)) {
                            return new Plan(known, true, Map.of());
                        }
                        harmful = true;
                        refusals.put(known, harm.error());
                    }
                    case Rule.Refused refused
                    when situation.entersAtCetera() && refused.applies().test(situation) ->
                        refusals.put(known, refused.error());
                    default -> {}
                }
            }
        }
        return new Plan(null, harmful, refusals);
    }

    /// Returns the difference that explains why the mixed cluster rejected the call, if any.
    @Nullable
    KnownDifference explainRefusal(Outcome mixed) {
        return refusals.entrySet().stream()
                .filter(refusal -> mixed.failedWith(refusal.getValue()))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(null);
    }

    /// Returns the difference that explains two outcomes, if any.
    static @Nullable KnownDifference explain(Situation situation, Outcome mixed, Outcome reference) {
        for (KnownDifference known : KnownDifference.values()) {
            for (Rule rule : known.rules()) {
                if (rule instanceof Rule.Answered(Rule.Tolerance tolerance)
                        && tolerance.accepts(situation, mixed, reference)) {
                    return known;
                }
            }
        }
        return null;
    }
}
