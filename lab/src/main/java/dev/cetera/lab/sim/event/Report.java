package dev.cetera.lab.sim.event;

import java.util.Map;
import java.util.TreeMap;

/// The event counts of one or more seeds. Immutable.
///
/// @param counts the counts by group and name
/// @param traceHash the hash of the trace, equal for identical runs
public record Report(Map<String, Map<String, Long>> counts, long traceHash) {
    public static final Report EMPTY = new Report(Map.of(), 0);

    /// Collects the counts of one run. Confined to one thread.
    public static final class Counts {
        private final Map<String, Map<String, Long>> counts = new TreeMap<>();

        public Counts add(String group, String name, long amount) {
            counts.computeIfAbsent(group, _ -> new TreeMap<>()).merge(name, amount, Long::sum);
            return this;
        }

        public Report report(long traceHash) {
            return new Report(counts, traceHash);
        }
    }

    /// Returns one count.
    public long count(String group, String name) {
        return counts.getOrDefault(group, Map.of()).getOrDefault(name, 0L);
    }

    /// Returns the sum of a group's counts.
    public long total(String group) {
        return counts.getOrDefault(group, Map.of()).values().stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    public Report plus(Report other) {
        var sum = new Counts();
        for (var report : new Report[] {this, other}) {
            report.counts.forEach((group, names) -> names.forEach((name, amount) -> sum.add(group, name, amount)));
        }
        return sum.report(31 * traceHash + other.traceHash);
    }

    /// Formats the counts as a table, with one or more lines per group.
    public String table() {
        var text = new StringBuilder();
        counts.forEach((group, names) -> {
            int column = 0;
            text.append("  %-10s".formatted(group));
            for (var entry : names.entrySet()) {
                if (column > 0 && column % 5 == 0) {
                    text.append("\n  %-10s".formatted(""));
                }
                column++;
                text.append(" %18s %8d".formatted(entry.getKey(), entry.getValue()));
            }
            text.append('\n');
        });
        return text.toString();
    }
}
