package dev.cetera.console.service;

import dev.cetera.console.service.ClusterMonitor.Point;
import dev.cetera.console.service.ClusterMonitor.Reading;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The recent points of the charts. Samples are taken only while a page shows them, so a pause becomes a point without
/// readings, which the charts draw as a gap. No rate is computed across a pause. Not thread-safe.
final class ChartHistory {
    private static final Duration SPAN = Duration.ofMinutes(5);
    private static final int MAX_POINTS = 300;

    /// The longest time between two samples that is not a pause: three of the page's refresh intervals. It excludes the
    /// duration of a sample, which an unreachable member extends.
    private static final Duration MAX_IDLE = Duration.ofSeconds(6);

    private final ArrayDeque<Point> points = new ArrayDeque<>();
    private Map<String, MetricsSample> previousSamples = Map.of();

    /// Adds a sample that was taken from `startMillis` to `endMillis`.
    ///
    /// @param samples the metrics, by member ID
    /// @param roundTrips the seconds of the status request, by member ID
    void add(long startMillis, long endMillis, Map<String, MetricsSample> samples, Map<String, Double> roundTrips) {
        if (!points.isEmpty() && startMillis - points.getLast().millis() > MAX_IDLE.toMillis()) {
            points.add(new Point(points.getLast().millis() + 1, Map.of()));
            previousSamples = Map.of();
        }
        var readings = new HashMap<String, Reading>();
        samples.forEach((id, sample) -> {
            var rates = sample.since(previousSamples.get(id));
            readings.put(
                    id,
                    new Reading(
                            rates.requestsPerSecond(),
                            rates.latencySeconds(),
                            rates.fsyncSeconds(),
                            sample.leaderChanges(),
                            roundTrips.getOrDefault(id, 0.0)));
        });
        previousSamples = samples;
        points.add(new Point(endMillis, readings));
        while (points.size() > MAX_POINTS || points.getFirst().millis() < endMillis - SPAN.toMillis()) {
            points.removeFirst();
        }
    }

    /// Returns the points, oldest first.
    List<Point> points() {
        return List.copyOf(points);
    }
}
