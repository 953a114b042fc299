package dev.cetera.ctl.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;
import static org.assertj.core.api.Assertions.within;

import org.junit.jupiter.api.Test;

class LatencySamplesTest {
    private static final long SECOND = 1_000_000_000L;

    @Test
    void theSummaryHasTheRateTheSlowestAndTheStandardDeviation() {
        var latencySamples = new LatencySamples();
        latencySamples.recordSuccess(SECOND);
        latencySamples.recordSuccess(3 * SECOND);
        latencySamples.recordFailure("no");
        latencySamples.recordFailure("no");
        var summary = latencySamples.summary(4 * SECOND);
        assertThat(summary.perSecond()).isEqualTo(0.5);
        assertThat(summary.slowestSeconds()).isEqualTo(3.0);
        assertThat(summary.stddevSeconds()).isEqualTo(1.0, within(1e-9));
        assertThat(summary.errors()).containsExactly(entry("no", 2));
    }

    @Test
    void summaryWithoutSamplesIsAllZeros() {
        assertThat(new LatencySamples().summary(SECOND))
                .isEqualTo(new LatencySamples.Summary(0, 0, 0, java.util.Map.of()));
    }
}
