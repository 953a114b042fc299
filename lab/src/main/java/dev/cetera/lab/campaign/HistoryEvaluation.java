package dev.cetera.lab.campaign;

import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.lab.check.Checks;
import dev.cetera.lab.check.Linearization;
import dev.cetera.lab.check.TimeTolerance;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.history.Watch;
import dev.cetera.lab.workload.OutcomeCounts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Checks the history of a round against all guarantees and computes its statistics.
final class HistoryEvaluation {
    private final Settings settings;
    private final History history;
    private final TimeTolerance timeTolerance;

    HistoryEvaluation(Settings settings, History history, TimeTolerance timeTolerance) {
        this.settings = settings;
        this.history = history;
        this.timeTolerance = timeTolerance;
    }

    /// Checks the history and returns the round's statistics. Throws a [dev.cetera.lab.check.Violation] if a
    /// guarantee was violated.
    CampaignStats evaluate(
            OutcomeCounts calls,
            Map<String, Integer> faults,
            List<Duration> elections,
            int matchingBackends,
            int snapshots) {
        Linearization linearization = Checks.check(history, timeTolerance);
        long events = 0;
        int streams = 0;
        for (Watch watch : history.watches()) {
            for (Watch.WatchStream watchStream : watch.streams()) {
                streams++;
                events += watchStream.responses().stream()
                        .mapToInt(timedResponse -> timedResponse.response().getEventsCount())
                        .sum();
            }
        }
        return new CampaignStats(
                1,
                linearization.isDecided() ? 0 : 1,
                calls.rows(),
                faults,
                elections,
                outages(),
                events,
                streams,
                matchingBackends,
                snapshots);
    }

    /// Returns the gaps between consecutive write acknowledgements that exceed the election timeout.
    private List<Duration> outages() {
        long[] ackNanos = history.operations().stream()
                .filter(HistoryEvaluation::isWrite)
                .mapToLong(Operation::endNanos)
                .sorted()
                .toArray();
        var gaps = new ArrayList<Duration>();
        for (int i = 1; i < ackNanos.length; i++) {
            Duration gap = Duration.ofNanos(ackNanos[i] - ackNanos[i - 1]);
            if (gap.compareTo(settings.electionTimeout()) > 0) {
                gaps.add(gap);
            }
        }
        return gaps;
    }

    private static boolean isWrite(Operation operation) {
        return operation.outcome() instanceof Outcome.Succeeded(var response)
                && (response instanceof PutResponse
                        || response instanceof DeleteRangeResponse
                        || response instanceof TxnResponse);
    }
}
