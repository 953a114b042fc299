package dev.cetera.console.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.console.service.ClusterMonitor.Point;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ChartHistoryTest {
    private final ChartHistory history = new ChartHistory();

    /// Samples a member that serves 10 requests a second.
    private void sample(long startSeconds, long endSeconds) {
        var lines = List.of("grpc_server_started_total " + 10 * endSeconds);
        var sample = new MetricsSample(1000 * endSeconds, lines.iterator());
        history.add(1000 * startSeconds, 1000 * endSeconds, Map.of("a", sample), Map.of("a", 0.001));
    }

    private List<String> requestRates() {
        return history.points().stream()
                .map(point -> point.readings().get("a"))
                .map(reading -> reading == null ? "gap" : String.valueOf(reading.requests()))
                .toList();
    }

    @Test
    void aPauseLeavesAGapAndNoRateSpansIt() {
        sample(0, 0);
        sample(2, 2);
        sample(47, 47);
        sample(49, 49);

        assertThat(requestRates()).containsExactly("null", "10.0", "gap", "null", "10.0");
        assertThat(history.points()).extracting(Point::millis).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void aSlowSampleIsNotAPause() {
        sample(0, 15);
        sample(17, 32);

        assertThat(requestRates()).containsExactly("null", "10.0");
    }

    @Test
    void pointsOlderThanFiveMinutesAreDropped() {
        sample(0, 0);
        sample(400, 400);

        assertThat(history.points()).extracting(Point::millis).containsExactly(400_000L);
    }
}
