package dev.cetera.ctl.past;

import dev.cetera.ctl.past.SpaceReport.Usage;
import dev.cetera.ctl.print.JsonPrinter;
import dev.cetera.ctl.print.Table;
import dev.cetera.golang.GoHumanize;
import dev.cetera.golang.GoStrconv;
import java.util.ArrayList;
import java.util.List;

/// Formats the result of `space`. Names have the escapes of a Go string, as in `top`. Stateless.
public final class SpacePrinter {
    private SpacePrinter() {}

    public static String text(SpaceReport report) {
        var total = report.total();
        var out = new StringBuilder("Revision ").append(report.revision());
        out.append(report.compactRevision() > 0 ? ", compacted at " + report.compactRevision() : ", never compacted");
        out.append("; the backend has ").append(GoHumanize.bytes(report.fileBytes()));
        out.append("\nLive:    ").append(amount(total.liveBytes(), total.liveKeys(), "key"));
        out.append("\nHistory: ").append(amount(total.historyBytes(), total.historyVersions(), "version"));
        out.append('\n');
        if (!report.prefixes().isEmpty()) {
            out.append("\nThe largest prefixes");
            if (report.prefixCount() > report.prefixes().size()) {
                out.append(", of ").append(report.prefixCount());
            }
            out.append('\n').append(table("Prefix", report.prefixes()));
        }
        if (!report.keys().isEmpty()) {
            out.append("\nThe keys with the most history\n").append(table("Key", report.keys()));
        }
        return out.toString();
    }

    private static String amount(long bytes, long count, String noun) {
        return GoHumanize.bytes(bytes) + " in " + count + " " + noun + (count == 1 ? "" : "s");
    }

    private static String table(String title, List<Usage> usages) {
        var rows = new ArrayList<List<String>>();
        for (var usage : usages) {
            rows.add(List.of(
                    GoStrconv.escape(usage.name()),
                    String.valueOf(usage.liveKeys()),
                    GoHumanize.bytes(usage.liveBytes()),
                    String.valueOf(usage.historyVersions()),
                    GoHumanize.bytes(usage.historyBytes())));
        }
        return new Table(List.of(title, "Live keys", "Live", "Old versions", "History"), rows)
                .render(Table.Frame.ASCII);
    }

    public static String json(SpaceReport report) {
        var json = new JsonPrinter().open();
        json.name("revision").raw(report.revision());
        json.name("compactRevision").raw(report.compactRevision());
        json.name("backendBytes").raw(report.fileBytes());
        add(json.name("total"), "prefix", report.total());
        json.name("prefixCount").raw(report.prefixCount());
        add(json.name("prefixes"), "prefix", report.prefixes());
        add(json.name("keys"), "key", report.keys());
        return json.close().toString();
    }

    private static void add(JsonPrinter json, String nameField, List<Usage> usages) {
        json.raw("[");
        for (int i = 0; i < usages.size(); i++) {
            add(json.raw(i == 0 ? "" : ","), nameField, usages.get(i));
        }
        json.raw("]");
    }

    private static void add(JsonPrinter json, String nameField, Usage usage) {
        json.open().name(nameField).text(GoStrconv.escape(usage.name()));
        json.name("liveKeys").raw(usage.liveKeys());
        json.name("liveBytes").raw(usage.liveBytes());
        json.name("historyVersions").raw(usage.historyVersions());
        json.name("historyBytes").raw(usage.historyBytes()).close();
    }
}
