package dev.cetera.lab.campaign;

import dev.cetera.lab.workload.OperationKind;
import dev.cetera.lab.workload.OutcomeCounts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Statistics of one or more campaign rounds. Immutable.
///
/// @param rounds the rounds without a violation
/// @param undecidedRounds those of `rounds` whose history was too complex to check completely
/// @param elections the times from the loss of a leader until the next one took over
/// @param outages the periods longer than an election timeout in which no write was acknowledged
/// @param events the events delivered to watches
/// @param watchStreams the streams that watches used
/// @param matchingBackends the backends found identical to another one
/// @param snapshots the snapshot transfers started
record CampaignStats(
        int rounds,
        int undecidedRounds,
        Map<OperationKind, OutcomeCounts.Row> calls,
        Map<String, Integer> faults,
        List<Duration> elections,
        List<Duration> outages,
        long events,
        int watchStreams,
        int matchingBackends,
        int snapshots) {
    static final CampaignStats NONE = new CampaignStats(0, 0, Map.of(), Map.of(), List.of(), List.of(), 0, 0, 0, 0);

    CampaignStats {
        calls = Map.copyOf(calls);
        faults = Map.copyOf(faults);
        elections = List.copyOf(elections);
        outages = List.copyOf(outages);
    }

    CampaignStats plus(CampaignStats addend) {
        var allCalls = new EnumMap<OperationKind, OutcomeCounts.Row>(OperationKind.class);
        allCalls.putAll(calls);
        addend.calls.forEach((kind, row) -> allCalls.merge(
                kind,
                row,
                (first, second) -> new OutcomeCounts.Row(
                        first.succeeded() + second.succeeded(),
                        first.rejected() + second.rejected(),
                        first.unknown() + second.unknown())));
        var allFaults = new TreeMap<>(faults);
        addend.faults.forEach((fault, count) -> allFaults.merge(fault, count, Integer::sum));
        return new CampaignStats(
                rounds + addend.rounds,
                undecidedRounds + addend.undecidedRounds,
                allCalls,
                allFaults,
                concat(elections, addend.elections),
                concat(outages, addend.outages),
                events + addend.events,
                watchStreams + addend.watchStreams,
                matchingBackends + addend.matchingBackends,
                snapshots + addend.snapshots);
    }

    private static <T> List<T> concat(List<T> first, List<T> second) {
        var combined = new ArrayList<>(first);
        combined.addAll(second);
        return combined;
    }

    /// Returns the total number of faults of all kinds.
    int faultCount() {
        return faults.values().stream().mapToInt(Integer::intValue).sum();
    }
}
