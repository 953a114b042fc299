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
import java.util.function.ObjDoubleConsumer;

/// Converts results to [Figures], progress lines and CSV.
final class Report {
    private Report() {}

    /// Returns the figures of all rounds. What is unknown of a server is NaN.
    static Figures figures(List<Result> rounds) {
        var figures = new Figures(rounds.stream().map(Result::server).distinct().toList());
        for (Result r : rounds) {
            ObjDoubleConsumer<String> cost = (name, value) ->
                    figures.add(new Figure(r.workload() + ": " + name, Better.LOWER), r.server(), value);
            figures.add(new Figure(r.workload() + ": per second", Better.HIGHER), r.server(), r.perSecond());
            cost.accept("p50 in ms", r.millisAt(50));
            cost.accept("p99 in ms", r.millisAt(99));
            cost.accept("p99.9 in ms", r.millisAt(99.9));
            cost.accept("CPU per operation, µs", r.serverMicrosPerOperation());
            cost.accept("peak resident memory, MB", r.peakBytes() < 0 ? Double.NaN : r.peakBytes() / 1e6);
        }
        return figures;
    }

    /// Returns a line for each distinct error of each result.
    static String errors(List<Result> results) {
        var out = new StringBuilder();
        for (Result result : results) {
            result.errors()
                    .forEach((error, count) -> out.append(String.format(
                            Locale.ROOT,
                            "errors: %s %s: %d x %s%n",
                            result.server(),
                            result.workload(),
                            count,
                            error)));
        }
        return out.toString();
    }

    /// Returns the headers of the progress lines. The load generator's CPU time is included because it limits the
    /// throughput of a server on the same CPUs.
    static String header() {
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

    /// Returns the progress line for one result.
    static String row(Result result) {
        return row(
                result.workload(),
                result.server(),
                number("%,.0f", result.perSecond()),
                number("%.2f", result.millisAt(50)),
                number("%.2f", result.millisAt(90)),
                number("%.2f", result.millisAt(99)),
                number("%.2f", result.millisAt(99.9)),
                number("%.2f", result.maxMillis()),
                number("%.1f", result.serverMicrosPerOperation()),
                number("%.1f", result.clientMicrosPerOperation()),
                megabytes(result.residentBytes()),
                megabytes(result.peakBytes()),
                Long.toString(result.errorCount()));
    }

    private static String row(Object... cells) {
        return String.format(Locale.ROOT, "%-20s %-10s %10s %9s %9s %9s %9s %9s %9s %8s %8s %8s %8s%n", cells)
                .replaceAll(" +(\\R)", "$1");
    }

    private static String number(String format, double value) {
        return Double.isFinite(value) ? String.format(Locale.ROOT, format, value) : "-";
    }

    private static String megabytes(long bytes) {
        return bytes < 0 ? "-" : number("%.0f", bytes / 1e6);
    }

    static void writeCsv(Path file, List<Result> results) throws IOException {
        var lines = new ArrayList<String>();
        lines.add("workload,server,operations,seconds,ops_per_second,p50_ms,p90_ms,p99_ms,p99.9_ms,max_ms,"
                + "server_cpu_us_per_op,client_cpu_us_per_op,rss_bytes,peak_rss_bytes,errors");
        for (Result result : results) {
            lines.add(String.format(
                    Locale.ROOT,
                    "%s,%s,%d,%.3f,%.1f,%.4f,%.4f,%.4f,%.4f,%.4f,%s,%.2f,%d,%d,%d",
                    result.workload(),
                    result.server(),
                    result.operations(),
                    result.nanos() / 1e9,
                    result.perSecond(),
                    result.millisAt(50),
                    result.millisAt(90),
                    result.millisAt(99),
                    result.millisAt(99.9),
                    result.maxMillis(),
                    result.serverCpuNanos() < 0
                            ? ""
                            : String.format(Locale.ROOT, "%.2f", result.serverMicrosPerOperation()),
                    result.clientMicrosPerOperation(),
                    result.residentBytes(),
                    result.peakBytes(),
                    result.errorCount()));
        }
        Files.write(file, lines);
    }
}
