package dev.cetera.lab.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.fuzz.Oracle.Verdict;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Runs the oracle and the replay against readers with planted bugs.
@Tag("release")
final class OracleTest {
    private static final int OVER_BUDGET = 16 << 20;

    private static FuzzTarget target(FuzzTarget.Reader reader) {
        return FuzzTarget.of("planted", List.of(new byte[] {1}), Set.of(IOException.class), reader);
    }

    private static Verdict evaluate(FuzzTarget.Reader reader) {
        return Oracle.evaluate(target(reader), new byte[0]);
    }

    private static Finding finding(Verdict verdict) {
        return ((Verdict.Failed) verdict).finding();
    }

    @Test
    void unexpectedExceptionIsAFinding() {
        var verdict = evaluate(input -> "byte " + input[0]);

        assertThat(finding(verdict).kind()).startsWith("ArrayIndexOutOfBoundsException at ");
    }

    @Test
    void expectedExceptionCountsAsRejectedInput() {
        var verdict = evaluate(_ -> {
            throw new IOException("typed");
        });

        assertThat(verdict).isInstanceOf(Verdict.Rejected.class);
    }

    @Test
    void allocationBeyondTheBudgetIsAFinding() {
        var verdict = evaluate(input -> "of " + new byte[OVER_BUDGET + input.length].length);

        assertThat(finding(verdict).kind()).isEqualTo("memory");
    }

    @Test
    void allocationInTheFirstRunOnlyIsNoFinding() {
        var size = new AtomicInteger(OVER_BUDGET);

        assertThat(evaluate(_ -> "of " + new byte[size.getAndSet(0)].length)).isInstanceOf(Verdict.Accepted.class);
    }

    @Test
    void aReplayReportsAHang() throws InterruptedException {
        var target = target(_ -> {
            TimeUnit.DAYS.sleep(1);
            return "late";
        });

        var hang = finding(FuzzCommand.evaluate(() -> target, new byte[0], Duration.ofSeconds(1)));

        assertThat(hang.kind()).isEqualTo("hang");
        assertThat(hang.text()).contains("OracleTest");
    }

    @Test
    void rejectedSeedInputIsAFinding() throws InterruptedException {
        var target = target(_ -> {
            throw new IOException("typed");
        });

        var refusal = finding(FuzzCommand.evaluate(() -> target, new byte[0], Duration.ofMinutes(1)));

        assertThat(refusal.text()).contains("a seed of planted is not accepted");
    }
}
