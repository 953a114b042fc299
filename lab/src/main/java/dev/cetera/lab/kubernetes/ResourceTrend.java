package dev.cetera.lab.kubernetes;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.load.DiskFigures;
import dev.cetera.lab.load.ProcessFigures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// Samples what one process uses, and judges whether that levels off. Confined to the campaign's thread.
final class ResourceTrend {
    /// The factor by which the median of the last quarter may exceed that of the second. The first one fills caches
    /// and the WAL.
    private static final double TOLERANCE = 1.25;

    private final Map<String, List<Double>> samples = new LinkedHashMap<>();
    private long logBytes;

    void sample(Member member) throws IOException {
        add("memory, MB", ProcessFigures.unreclaimableBytes(member.pid()) / 1e6);
        add("threads", count(member, "task"));
        add("open files", count(member, "fd"));
        add("directory, MB", DiskFigures.size(member.dataDir()) / 1e6);
    }

    /// Records the growth of the server log. It is called once for each cycle of faults, which cause most lines.
    void sampleLog(Member member) throws IOException {
        long previous = logBytes;
        logBytes = member.logLength();
        add("log per cycle, kB", (logBytes - previous) / 1e3);
    }

    private static int count(Member member, String folder) throws IOException {
        try (var entries = Files.list(Path.of("/proc/" + member.pid(), folder))) {
            return Math.toIntExact(entries.count());
        }
    }

    void add(String resource, double value) {
        samples.computeIfAbsent(resource, _ -> new ArrayList<>()).add(value);
    }

    /// Returns the resources that still grow.
    List<String> growing() {
        return samples.entrySet().stream()
                .filter(entry -> median(entry.getValue(), 3) > TOLERANCE * median(entry.getValue(), 1))
                .map(Map.Entry::getKey)
                .toList();
    }

    /// Returns each resource's median in the four quarters of its samples.
    String table() {
        var table = new StringBuilder();
        samples.forEach((resource, values) -> {
            table.append(String.format(Locale.ROOT, "%n%-20s", resource));
            for (int quarter = 0; quarter < 4; quarter++) {
                table.append(String.format(Locale.ROOT, "%8.0f", median(values, quarter)));
            }
        });
        return table.toString();
    }

    private static double median(List<Double> values, int quarter) {
        var sorted =
                values.subList(values.size() * quarter / 4, Math.ceilDiv(values.size() * (quarter + 1), 4)).stream()
                        .sorted()
                        .toList();
        return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
    }
}
