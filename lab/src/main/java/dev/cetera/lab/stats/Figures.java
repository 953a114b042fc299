package dev.cetera.lab.stats;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/// The results of repeated runs on one or more servers. Not thread-safe.
public final class Figures {
    private final List<String> servers;

    /// The values by figure, then by server.
    private final Map<String, Map<String, List<Double>>> values = new LinkedHashMap<>();

    private final Set<String> means = new HashSet<>();

    /// Creates an empty set of results. Ratios divide the first of `servers` by each of the others.
    public Figures(List<String> servers) {
        this.servers = List.copyOf(servers);
    }

    /// Adds the result of one run. The name of a figure includes its unit.
    public void add(String figure, String server, double value) {
        values.computeIfAbsent(figure, _ -> new LinkedHashMap<>())
                .computeIfAbsent(server, _ -> new ArrayList<>())
                .add(value);
    }

    /// Shows the mean of a figure in place of its median. That suits runs which differ by design.
    public void useMean(String figure) {
        means.add(figure);
    }

    public boolean isEmpty() {
        return values.isEmpty();
    }

    /// Returns the ratio of the first server's average to another's, or NaN unless it is positive.
    private double ratio(String figure, String other) {
        double ratio = average(figure, servers.getFirst()) / average(figure, other);
        return ratio > 0 ? ratio : Double.NaN;
    }

    /// Returns a Markdown table with each server's average and range, and the ratios of the averages.
    public String table() {
        var others = servers.subList(1, servers.size());
        var headings = new ArrayList<>(servers);
        headings.addAll(
                others.size() < 2
                        ? List.of("Ratio")
                        : others.stream().map("Ratio to "::concat).toList());
        var table = new StringBuilder("| Measurement | " + String.join(" | ", headings) + " |\n")
                .append("|---".repeat(headings.size() + 1))
                .append("|\n");
        for (var figure : values.keySet()) {
            table.append("| ").append(figure);
            for (var server : servers) {
                table.append(" | ").append(summary(figure, server));
            }
            for (var other : others) {
                table.append(" | ").append(rounded(ratio(figure, other), 2));
            }
            table.append(others.isEmpty() ? " | - |\n" : " |\n");
        }
        return table.toString();
    }

    private List<Double> sorted(String figure, String server) {
        return values.getOrDefault(figure, Map.of()).getOrDefault(server, List.of()).stream()
                .sorted()
                .toList();
    }

    private double average(String figure, String server) {
        var sorted = sorted(figure, server);
        return means.contains(figure)
                ? sorted.stream().mapToDouble(Double::doubleValue).average().orElse(Double.NaN)
                : median(sorted);
    }

    static double median(List<Double> sorted) {
        int count = sorted.size();
        return count == 0 ? Double.NaN : (sorted.get((count - 1) / 2) + sorted.get(count / 2)) / 2;
    }

    private String summary(String figure, String server) {
        var sorted = sorted(figure, server);
        var average = rounded(average(figure, server), 3);
        return sorted.size() < 2
                ? average
                : average + " (" + rounded(sorted.getFirst(), 3) + " to " + rounded(sorted.getLast(), 3) + ")";
    }

    /// Rounds to significant digits.
    static String rounded(double value, int digits) {
        if (!Double.isFinite(value)) {
            return "-";
        }
        var rounded = BigDecimal.valueOf(value).round(new MathContext(digits));
        return String.format(Locale.ROOT, "%,." + Math.max(0, rounded.scale()) + "f", rounded);
    }
}
