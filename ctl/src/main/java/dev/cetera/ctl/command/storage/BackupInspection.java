package dev.cetera.ctl.command.storage;

import dev.cetera.ctl.backup.Catalog;
import dev.cetera.ctl.backup.Chain;
import dev.cetera.ctl.backup.Gap;
import dev.cetera.ctl.backup.Verification;
import dev.cetera.ctl.print.JsonPrinter;
import dev.cetera.ctl.print.Printable;
import dev.cetera.ctl.print.Table;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

/// The `backup list` and `backup verify` commands, which only read a backup.
final class BackupInspection {
    private static final int VERIFY_ATTEMPTS = 3;
    private static final List<String> RANGE_COLUMNS = List.of(
            "chain",
            "cluster ID",
            "first revision",
            "last revision",
            "first time",
            "last time",
            "snapshots",
            "gap before");
    private static final List<String> RANGE_NAMES = List.of(
            "chain", "clusterID", "firstRevision", "lastRevision", "firstTime", "lastTime", "snapshots", "gapBefore");

    private BackupInspection() {}

    static void list(Session session) throws CommandException, IOException {
        var catalog = BackupSource.open(session).catalog();
        var rows = new ArrayList<List<String>>();
        var json = new StringJoiner(",", "[", "]");
        for (var chain : catalog.restorable()) {
            chain.problems().forEach(problem -> session.complain("Warning: " + problem));
            var gap = chain.header()
                    .filter(header -> header.gap() != Gap.NONE)
                    .map(header -> header.gap().text())
                    .orElse("");
            for (var range : chain.ranges()) {
                var values = fields(chain, range, gap);
                rows.add(values.stream().map(String::valueOf).toList());
                json.add(json(values));
                gap = "a log segment is damaged or missing";
            }
        }
        warnOfChainsWithoutSnapshot(session, catalog);
        var table = new Table(RANGE_COLUMNS, rows);
        session.print(new Printable(
                out -> table.simple().forEach(line -> out.line(line.replaceFirst(", $", ""))),
                null,
                table,
                json::toString,
                null));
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

    private static String json(List<Object> values) {
        var json = new JsonPrinter().open();
        for (int i = 0; i < values.size(); i++) {
            var _ = values.get(i) instanceof String text
                    ? json.name(RANGE_NAMES.get(i)).text(text)
                    : json.name(RANGE_NAMES.get(i)).raw(values.get(i));
        }
        return json.close().toString();
    }

    static void warnOfChainsWithoutSnapshot(Session session, Catalog catalog) {
        for (var chain : catalog.chains()) {
            if (chain.snapshots().isEmpty()) {
                session.complain("Warning: chain " + chain.number() + " has no snapshot, and cannot be restored");
            }
        }
    }

    /// Verifies the backup, and starts over if a running recorder deletes expired files concurrently.
    static void verify(Session session) throws CommandException, IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                verify(session, BackupSource.open(session));
                return;
            } catch (NoSuchFileException e) {
                if (attempt == VERIFY_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private static void verify(Session session, BackupSource source) throws CommandException, IOException {
        var catalog = source.catalog();
        var scratch = session.terminal().temporaryDirectory();
        var lines = new ArrayList<String>();
        var json = new StringJoiner(",", "[", "]");
        int problems = 0;
        for (var chain : catalog.restorable()) {
            var result = Verification.of(source.disk(), chain, scratch);
            lines.add(summary(result));
            result.problems().forEach(problem -> lines.add("  " + problem));
            json.add(json(result));
            problems += result.problems().size();
        }
        warnOfChainsWithoutSnapshot(session, catalog);
        session.print(new Printable(out -> lines.forEach(out::line), null, null, json::toString, null));
        if (problems > 0) {
            throw new CommandException(ExitCode.INVALID_INPUT, "the backup has " + count(problems, "problem", "s"));
        }
    }

    private static String summary(Verification.Result result) {
        return "chain " + result.chain() + ": " + (result.problems().isEmpty() ? "ok" : "FAILED") + "; read "
                + count(result.snapshots(), "snapshot", "s") + " and " + count(result.revisions(), "revision", "s")
                + "; " + count(result.matchedHashes(), "hash", "es") + " matched"
                + (result.matchedHashes() == 0 ? "" : ", up to revision " + result.hashedRevision())
                + (result.skippedHashes() == 0 ? "" : "; " + result.skippedHashes() + " could not be compared");
    }

    static String count(long number, String noun, String plural) {
        return number + " " + noun + (number == 1 ? "" : plural);
    }

    private static String json(Verification.Result result) {
        var problems = new StringJoiner(",", "[", "]");
        result.problems()
                .forEach(problem -> problems.add(new JsonPrinter().text(problem).toString()));
        return new JsonPrinter()
                .open()
                .name("chain")
                .raw(result.chain())
                .name("snapshots")
                .raw(result.snapshots())
                .name("revisions")
                .raw(result.revisions())
                .name("matchedHashes")
                .raw(result.matchedHashes())
                .name("skippedHashes")
                .raw(result.skippedHashes())
                .name("hashedRevision")
                .raw(result.hashedRevision())
                .name("problems")
                .raw(problems)
                .close()
                .toString();
    }
}
