package dev.cetera.lab.check;

import static dev.cetera.lab.check.HistoryBuilder.STEP;
import static dev.cetera.lab.check.HistoryBuilder.get;
import static dev.cetera.lab.check.HistoryBuilder.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.cetera.api.Refusal;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class AvailabilityTest {
    /// Three calls, at steps 0, 2 and 4. The second gets no response.
    private final History history = new HistoryBuilder()
            .apply(put("a", "1").build())
            .dropRequest(put("a", "2").build())
            .reject(get("a"), Refusal.TOO_MANY_REQUESTS)
            .history();

    @Test
    void callWithoutResponseInTheFaultFreePeriodIsAViolation() {
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> Availability.check(history, 0, 5 * STEP, Set.of("m1")))
                .satisfies(violation -> {
                    assertThat(violation.guarantee()).isEqualTo(Availability.NAME);
                    assertThat(violation.history().operations())
                            .containsExactly(history.operations().get(1));
                });
    }

    @Test
    void callsOutsideThePeriodOrToOtherMembersAreExempt() {
        assertThat(Availability.check(history, 3 * STEP, 5 * STEP, Set.of("m1")))
                .isEqualTo(1);
        assertThat(Availability.check(history, 0, 2 * STEP, Set.of("m1"))).isEqualTo(1);
        assertThat(Availability.check(history, 0, 5 * STEP, Set.of("m2"))).isZero();
    }

    @Test
    void noSpaceErrorCountsAsAResponse() {
        var noSpace = new Outcome.Unknown(Refusal.NO_SPACE.code() + ": " + Refusal.NO_SPACE.text());
        var call = history.operations().getFirst().withOutcome(Operation.NEVER, noSpace);
        assertThat(Availability.check(new History(List.of(call), List.of(), false, 1), 0, STEP, Set.of("m1")))
                .isEqualTo(1);
    }
}
