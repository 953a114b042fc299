package dev.cetera.ctl.print;

import dev.cetera.console.UsageReport;
import dev.cetera.golang.GoHumanize;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/// Formats the result of `top`. Immutable.
///
/// @param rows the number of rows of each table
public record UsagePrinter(Order order, int rows) {
    /// The column by which the tables are sorted.
    public enum Order {
        REQUESTS,
        READ,
        WRITTEN,
        EVENTS,
        TIME,
        /// Sorts the stored prefixes by keys, and not by bytes.
        KEYS;

        private double of(UsageReport.Load load) {
            return switch (this) {
                case REQUESTS, KEYS -> load.requests();
                case READ -> load.readBytes();
                case WRITTEN -> load.writtenBytes();
                case EVENTS -> load.watchEvents();
                case TIME -> load.seconds();
            };
        }
    }

    public String text(UsageReport report) {
        var out = new StringBuilder("Load per second in the last minute, on " + String.join(", ", report.members()));
        if (!report.missing().isEmpty()) {
            out.append("; without ").append(String.join(", ", report.missing()));
        }
        out.append('\n')
                .append(loadTable("Prefix", report.prefixes(), load -> prefix(load.name())))
                .append(loadTable("Client", report.clients(), load -> load.kind() + " " + load.name()));
        if (report.storedRevision() == 0) {
            return out.append("The stored keys are still being counted.\n").toString();
        }
        var stored = new Columns<UsageReport.Stored>()
                .add("Prefix", row -> prefix(row.prefix()))
                .add("Keys", UsageReport.Stored::keys)
                .add("Size", row -> GoHumanize.bytes(row.bytes()))
                .table(topStoredRows(report));
        return out.append("Stored at revision " + report.storedRevision() + "\n")
                .append(stored.render(Table.Frame.ASCII))
                .append(report.historyNote().isEmpty() ? "" : report.historyNote() + "\n")
                .toString();
    }

    private String loadTable(String title, List<UsageReport.Load> loads, Function<UsageReport.Load, Object> name) {
        return new Columns<UsageReport.Load>()
                .add(title, name)
                .add("Requests", load -> decimal(load.requests(), 1))
                .add("Read", load -> GoHumanize.bytes(Math.round(load.readBytes())))
                .add("Written", load -> GoHumanize.bytes(Math.round(load.writtenBytes())))
                .add("Events", load -> decimal(load.watchEvents(), 1))
                .add("Time", load -> decimal(load.seconds() * 1e3, 1) + " ms")
                .table(topRows(loads, order::of))
                .render(Table.Frame.ASCII);
    }

    private static String prefix(String prefix) {
        return prefix.isEmpty() ? "(none)" : prefix;
    }

    private static String decimal(double value, int digits) {
        return BigDecimal.valueOf(value).setScale(digits, RoundingMode.HALF_UP).toPlainString();
    }

    private List<UsageReport.Stored> topStoredRows(UsageReport report) {
        return topRows(report.stored(), row -> (double) (order == Order.KEYS ? row.keys() : row.bytes()));
    }

    private <T> List<T> topRows(List<T> items, ToDoubleFunction<T> value) {
        return items.stream()
                .sorted(Comparator.comparingDouble(value).reversed())
                .limit(rows)
                .toList();
    }

    public String json(UsageReport report) {
        Function<String, JsonPrinter> text = value -> new JsonPrinter().text(value);
        return new JsonPrinter()
                .open()
                .name("members")
                .raw(array(report.members(), text))
                .name("missing")
                .raw(array(report.missing(), text))
                .name("prefixes")
                .raw(array(topRows(report.prefixes(), order::of), UsagePrinter::json))
                .name("clients")
                .raw(array(topRows(report.clients(), order::of), UsagePrinter::json))
                .name("storedRevision")
                .raw(report.storedRevision())
                .name("stored")
                .raw(array(topStoredRows(report), UsagePrinter::json))
                .name("historyNote")
                .text(report.historyNote())
                .close()
                .toString();
    }

    private static JsonPrinter json(UsageReport.Load load) {
        var out = new JsonPrinter().open().name("kind").text(load.kind());
        out.name("name").text(load.name());
        out.name("requestsPerSecond").raw(decimal(load.requests(), 3));
        out.name("readBytesPerSecond").raw(decimal(load.readBytes(), 3));
        out.name("writtenBytesPerSecond").raw(decimal(load.writtenBytes(), 3));
        out.name("watchEventsPerSecond").raw(decimal(load.watchEvents(), 3));
        return out.name("secondsPerSecond").raw(decimal(load.seconds(), 6)).close();
    }

    private static JsonPrinter json(UsageReport.Stored stored) {
        var out = new JsonPrinter().open().name("prefix").text(stored.prefix());
        return out.name("keys")
                .raw(stored.keys())
                .name("bytes")
                .raw(stored.bytes())
                .close();
    }

    private static <T> String array(List<T> items, Function<T, JsonPrinter> item) {
        return items.stream().map(item).map(JsonPrinter::toString).collect(Collectors.joining(",", "[", "]"));
    }
}
