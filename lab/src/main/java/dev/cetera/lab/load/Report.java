package dev.cetera.lab.load;

import dev.cetera.lab.stats.Figures;
import dev.cetera.lab.stats.Figures.Better;
import dev.cetera.lab.stats.Figures.Figure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Formats results as a text table and as CSV.
final class Report {
    private Report() {}

    /// Returns a table grouped by workload, in the order of `results`. A group of two results is followed by their
    /// ratio.
    static String table(List<Result> results) {
        var out = new StringBuilder(head());
        for (String workload : results.stream().map(Result::workload).distinct().toList()) {
            List<Result> rows =
                    results.stream().filter(r -> r.workload().equals(workload)).toList();
            for (Result result : rows) {
                out.append(row(result));
            }
            if (rows.size() == 2) {
                out.append(ratio(rows.get(0), rows.get(1)));
            }
        }
        for (Result result : results) {
            result.errors()
                    .forEach((what, count) -> out.append(String.format(
                            Locale.ROOT, "errors: %s %s: %d x %s%n", result.server(), result.workload(), count, what)));
        }
        return out.toString();
    }

    /// Returns the medians and ranges of results that repeat the same workloads.
    static String medians(List<Result> rounds) {
        var figures = new Figures(rounds.stream().map(Result::server).distinct().toList());
        for (Result r : rounds) {
            figures.add(new Figure(r.workload() + ": per second", Better.HIGHER), r.server(), r.perSecond());
            figures.add(new Figure(r.workload() + ": p99 in ms", Better.LOWER), r.server(), r.millisAt(99));
            var cpu = new Figure(r.workload() + ": CPU per operation, µs", Better.LOWER);
            figures.add(cpu, r.server(), r.serverMicrosPerOperation());
        }
        return figures.table();
    }

    /// Returns the column headers. The load generator's CPU time is included because it limits the throughput of a
    /// server on the same CPUs.
    static String head() {
        return row("", "", "", "p50", "p90", "p99", "p99.9", "max", "CPU us/op", "", "RSS MB", "peak MB", "")
                + row(
                        "workload",
                        "server",
                        "ops/s",
                        "ms",
                        "ms",
                        "ms",
                        "ms",
                        "ms",
                        "of server",
                        "of load",
                        "at end",
                        "",
                        "errors");
    }

    /// Returns the table row for one result.
    static String row(Result r) {
        return row(
                r.workload(),
                r.server(),
                number("%,.0f", r.perSecond()),
                number("%.2f", r.millisAt(50)),
                number("%.2f", r.millisAt(90)),
                number("%.2f", r.millisAt(99)),
                number("%.2f", r.millisAt(99.9)),
                number("%.2f", r.maxMillis()),
                number("%.1f", r.serverMicrosPerOperation()),
                number("%.1f", r.clientMicrosPerOperation()),
                megabytes(r.residentBytes()),
                megabytes(r.peakBytes()),
                Long.toString(r.errorCount()));
    }

    /// Returns a row of `a` divided by `b`. It favors `a` where ops/s is above 1 and where any other column is below 1.
    private static String ratio(Result a, Result b) {
        return row(
                "",
                "ratio",
                ratio(a.perSecond(), b.perSecond()),
                ratio(a.millisAt(50), b.millisAt(50)),
                ratio(a.millisAt(90), b.millisAt(90)),
                ratio(a.millisAt(99), b.millisAt(99)),
                ratio(a.millisAt(99.9), b.millisAt(99.9)),
                ratio(a.maxMillis(), b.maxMillis()),
                ratio(a.serverMicrosPerOperation(), b.serverMicrosPerOperation()),
                ratio(a.clientMicrosPerOperation(), b.clientMicrosPerOperation()),
                ratio((double) a.residentBytes(), (double) b.residentBytes()),
                ratio((double) a.peakBytes(), (double) b.peakBytes()),
                "");
    }

    private static String row(Object... cells) {
        return String.format(Locale.ROOT, "%-20s %-10s %10s %9s %9s %9s %9s %9s %9s %8s %8s %8s %8s%n", cells)
                .replaceAll(" +(\\R)", "$1");
    }

    static String number(String format, double value) {
        return Double.isFinite(value) ? String.format(Locale.ROOT, format, value) : "-";
    }

    private static String ratio(double a, double b) {
        return a > 0 && b > 0 ? number("x%.2f", a / b) : "-";
    }

    private static String megabytes(long bytes) {
        return bytes < 0 ? "-" : number("%.0f", bytes / 1e6);
    }

    static void writeCsv(Path file, List<Result> results) throws IOException {
        var lines = new ArrayList<String>();
        lines.add("workload,server,operations,seconds,ops_per_second,p50_ms,p90_ms,p99_ms,p99.9_ms,max_ms,"
                + "server_cpu_us_per_op,client_cpu_us_per_op,rss_bytes,peak_rss_bytes,errors");
        for (Result r : results) {
            lines.add(String.format(
                    Locale.ROOT,
                    "%s,%s,%d,%.3f,%.1f,%.4f,%.4f,%.4f,%.4f,%.4f,%s,%.2f,%d,%d,%d",
                    r.workload(),
                    r.server(),
                    r.operations(),
                    r.nanos() / 1e9,
                    r.perSecond(),
                    r.millisAt(50),
                    r.millisAt(90),
                    r.millisAt(99),
                    r.millisAt(99.9),
                    r.maxMillis(),
                    r.serverCpuNanos() < 0 ? "" : String.format(Locale.ROOT, "%.2f", r.serverMicrosPerOperation()),
                    r.clientMicrosPerOperation(),
                    r.residentBytes(),
                    r.peakBytes(),
                    r.errorCount()));
        }
        Files.write(file, lines);
    }
}
