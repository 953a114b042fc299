package dev.cetera.lab.campaign;

import dev.cetera.lab.workload.OperationKind;
import dev.cetera.lab.workload.OutcomeCounts;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;

/// Formats [CampaignStats] as a table.
final class Report {
    private Report() {}

    static String of(CampaignStats campaignStats) {
        var text = new StringBuilder();
        text.append(String.format(Locale.ROOT, "%n%-28s %10s %10s %10s%n", "calls", "answered", "refused", "unknown"));
        var total = new OutcomeCounts.Row(0, 0, 0);
        for (var entry : new EnumMap<OperationKind, OutcomeCounts.Row>(campaignStats.calls()).entrySet()) {
            OutcomeCounts.Row row = entry.getValue();
            appendRow(text, entry.getKey().toString().toLowerCase(Locale.ROOT).replace('_', ' '), row);
            total = new OutcomeCounts.Row(
                    total.succeeded() + row.succeeded(),
                    total.rejected() + row.rejected(),
                    total.unknown() + row.unknown());
        }
        appendRow(text, "all", total);
        text.append(String.format(Locale.ROOT, "%n%-28s %10s%n", "faults", "times"));
        new TreeMap<>(campaignStats.faults())
                .forEach((fault, count) -> text.append(String.format(Locale.ROOT, "%-28s %,10d%n", fault, count)));
        text.append(String.format(Locale.ROOT, "%-28s %,10d%n", "all", campaignStats.faultCount()));
        text.append(String.format(
                Locale.ROOT,
                "%nelections: %s%nno write for more than an election timeout: %s%n"
                        + "watches: %,d events over %,d streams; snapshots to members: %,d; databases compared: %,d%n"
                        + "%d %s: no violations%s%n",
                distribution(campaignStats.elections()),
                distribution(campaignStats.outages()),
                campaignStats.events(),
                campaignStats.watchStreams(),
                campaignStats.snapshots(),
                campaignStats.matchingBackends(),
                campaignStats.rounds(),
                campaignStats.rounds() == 1 ? "round" : "rounds",
                campaignStats.undecidedRounds() == 0
                        ? ""
                        : "; " + campaignStats.undecidedRounds() + " too complex to check completely"));
        return text.toString();
    }

    private static void appendRow(StringBuilder text, String name, OutcomeCounts.Row row) {
        text.append(String.format(
                Locale.ROOT, "%-28s %,10d %,10d %,10d%n", name, row.succeeded(), row.rejected(), row.unknown()));
    }

    private static String distribution(List<Duration> values) {
        if (values.isEmpty()) {
            return "none";
        }
        List<Duration> sorted = values.stream().sorted().toList();
        return sorted.size() + ", min " + text(sorted.getFirst()) + ", p50 " + text(sorted.get(sorted.size() / 2))
                + ", p90 " + text(sorted.get((sorted.size() * 9 - 1) / 10)) + ", max " + text(sorted.getLast());
    }

    private static String text(Duration duration) {
        return String.format(Locale.ROOT, "%.2f s", duration.toNanos() / 1e9);
    }
}
