package dev.cetera.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("release")
class CapacitySearchTest {
    private static final long BOUND_BYTES = 1 << 30;
    private static final long IDLE_BYTES = 30 << 20;

    @ParameterizedTest
    @CsvSource({"262144, 1400", "262144, 50", "262144, 100000", "16, 20000000", "16, 2000000000"})
    void searchConvergesJustAboveTheLimitInFewTrials(int firstSize, long unitBytes) {
        var search = new CapacitySearch(firstSize, BOUND_BYTES);
        for (int trials = 1; !search.isDone(); trials++) {
            assertThat(trials).isLessThanOrEqualTo(10);
            int size = search.nextSize();
            long peak = IDLE_BYTES + size * unitBytes;
            search.add(new CapacityRun.Outcome(size, peak > BOUND_BYTES ? "out of memory" : null, peak, 1, null));
        }
        long limit = (BOUND_BYTES - IDLE_BYTES) / unitBytes;
        assertThat((long) search.smallestFailed().size()).isBetween(limit + 1, limit + limit / 10 + 1);
    }
}
