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
/// @param undecided those of `rounds` whose history was too complex to check completely
/// @param elections the times from the loss of a leader until the next one took over
/// @param outages the periods longer than an election timeout in which no write was acknowledged
/// @param events the events delivered to watches
/// @param legs the streams that watches used
/// @param compared the backends found identical to another one
/// @param snapshots the snapshot transfers started
record CampaignStats(
        int rounds,
        int undecided,
        Map<OperationKind, OutcomeCounts.Row> calls,
        Map<String, Integer> faults,
        List<Duration> elections,
        List<Duration> outages,
        long events,
        int legs,
        int compared,
        int snapshots) {
    static final CampaignStats NONE = new CampaignStats(0, 0, Map.of(), Map.of(), List.of(), List.of(), 0, 0, 0, 0);

    CampaignStats {
        calls = Map.copyOf(calls);
        faults = Map.copyOf(faults);
        elections = List.copyOf(elections);
        outages = List.copyOf(outages);
    }

    CampaignStats plus(CampaignStats more) {
        var allCalls = new EnumMap<OperationKind, OutcomeCounts.Row>(OperationKind.class);
        allCalls.putAll(calls);
        more.calls.forEach((kind, row) -> allCalls.merge(
                kind,
                row,
                (one, other) -> new OutcomeCounts.Row(
                        one.answered() + other.answered(),
                        one.refused() + other.refused(),
                        one.unknown() + other.unknown())));
        var allFaults = new TreeMap<>(faults);
        more.faults.forEach((fault, count) -> allFaults.merge(fault, count, Integer::sum));
        return new CampaignStats(
                rounds + more.rounds,
                undecided + more.undecided,
                allCalls,
                allFaults,
                joined(elections, more.elections),
                joined(outages, more.outages),
                events + more.events,
                legs + more.legs,
                compared + more.compared,
                snapshots + more.snapshots);
    }

    private static <T> List<T> joined(List<T> one, List<T> other) {
        var all = new ArrayList<>(one);
        all.addAll(other);
        return all;
    }

    /// Returns the total number of faults of all kinds.
    int faultCount() {
        return faults.values().stream().mapToInt(Integer::intValue).sum();
    }
}
