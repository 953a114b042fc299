package dev.cetera.lab.stats;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// The results of repeated runs on one or two servers. Not thread-safe.
public final class Figures {
    private final List<String> servers;

    /// The values by figure, then by server.
    private final Map<String, Map<String, List<Double>>> values = new LinkedHashMap<>();

    /// Creates an empty set of results. Ratios divide the first of `servers` by the second.
    public Figures(List<String> servers) {
        this.servers = List.copyOf(servers);
    }

    /// Adds the result of one run. The name of a figure includes its unit.
    public void add(String figure, String server, double value) {
        values.computeIfAbsent(figure, _ -> new LinkedHashMap<>())
                .computeIfAbsent(server, _ -> new ArrayList<>())
                .add(value);
    }

    /// Returns the ratio of the medians for each figure that has a finite, positive one.
    Map<String, Double> ratios() {
        var ratios = new LinkedHashMap<String, Double>();
        if (servers.size() == 2) {
            for (var figure : values.keySet()) {
                double ratio = median(sorted(figure, servers.getFirst())) / median(sorted(figure, servers.getLast()));
                if (Double.isFinite(ratio) && ratio > 0) {
                    ratios.put(figure, ratio);
                }
            }
        }
        return ratios;
    }

    /// Returns a Markdown table with each server's median and range, and the ratio of the medians.
    public String table() {
        var table = new StringBuilder("| Measurement | " + String.join(" | ", servers) + " | Ratio |\n")
                .append("|---".repeat(servers.size() + 2))
                .append("|\n");
        var ratios = ratios();
        for (var figure : values.keySet()) {
            table.append("| ").append(figure);
            for (var server : servers) {
                table.append(" | ").append(summary(sorted(figure, server)));
            }
            table.append(" | ")
                    .append(rounded(ratios.getOrDefault(figure, Double.NaN), 2))
                    .append(" |\n");
        }
        return table.toString();
    }

    private List<Double> sorted(String figure, String server) {
        return values.getOrDefault(figure, Map.of()).getOrDefault(server, List.of()).stream()
                .sorted()
                .toList();
    }

    static double median(List<Double> sorted) {
        int count = sorted.size();
        return count == 0 ? Double.NaN : (sorted.get((count - 1) / 2) + sorted.get(count / 2)) / 2;
    }

    private static String summary(List<Double> sorted) {
        var median = rounded(median(sorted), 3);
        return sorted.size() < 2
                ? median
                : median + " (" + rounded(sorted.getFirst(), 3) + " to " + rounded(sorted.getLast(), 3) + ")";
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
