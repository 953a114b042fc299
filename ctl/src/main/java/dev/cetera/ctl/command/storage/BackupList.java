package dev.cetera.ctl.command.storage;

import dev.cetera.ctl.backup.Chain;
import dev.cetera.ctl.backup.Gap;
import dev.cetera.ctl.backup.Histories;
import dev.cetera.ctl.print.JsonPrinter;
import dev.cetera.ctl.print.Printable;
import dev.cetera.ctl.print.Table;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

/// The `backup list` command.
final class BackupList {
    private static final List<String> RANGE_COLUMNS = List.of(
            "chain",
            "cluster ID",
            "first revision",
            "last revision",
            "first time",
            "last time",
            "snapshots",
            "gap before");
    private static final List<String> RANGE_JSON_NAMES = List.of(
            "chain", "clusterID", "firstRevision", "lastRevision", "firstTime", "lastTime", "snapshots", "gapBefore");

    private BackupList() {}

    static void run(Session session) throws CommandException, IOException {
        var catalog = BackupSource.open(session).catalog();
        var histories = new Histories(catalog);
        var keptChains = histories.kept().stream()
                .map(history -> history.chain().number())
                .toList();
        var rows = new ArrayList<List<String>>();
        var json = new StringJoiner(",", "[", "]");
        for (var chain : catalog.restorable()) {
            chain.problems().forEach(problem -> session.warn("Warning: " + problem));
            var gap = chain.header()
                    .filter(header -> header.gap() != Gap.NONE)
                    .map(header -> header.gap().text())
                    .orElse("");
            for (var range : chain.ranges()) {
                var values = fields(chain, range, gap);
                rows.add(values.stream().map(String::valueOf).toList());
                json.add(json(values, keptChains.contains(chain.number())));
                gap = "a log segment is damaged or missing";
            }
        }
        for (var chain : catalog.chains()) {
            if (chain.snapshots().isEmpty()) {
                session.warn("Warning: " + chain.noSnapshotMessage());
            }
        }
        var table = new Table(RANGE_COLUMNS, rows);
        session.print(new Printable(
                out -> table.simple().forEach(line -> out.line(line.replaceFirst(", $", ""))),
                null,
                table,
                json::toString,
                null));
        histories.warnings().forEach(text -> session.warn("Warning: " + text));
    }

    private static List<Object> fields(Chain chain, Chain.Range range, String gap) {
        return List.of(
                chain.number(),
                chain.header()
                        .map(header -> Long.toHexString(header.clusterId()))
                        .orElse(""),
                range.firstRevision(),
                range.lastRevision(),
                range.firstTime().toString(),
                range.lastTime().toString(),
                range.snapshots(),
                gap);
    }

    private static String json(List<Object> values, boolean kept) {
        var json = new JsonPrinter().open();
        for (int i = 0; i < values.size(); i++) {
            var _ = values.get(i) instanceof String text
                    ? json.name(RANGE_JSON_NAMES.get(i)).text(text)
                    : json.name(RANGE_JSON_NAMES.get(i)).raw(values.get(i));
        }
        if (kept) {
            var _ = json.name("kept").raw(true);
        }
        return json.close().toString();
    }
}
