package dev.cetera.ctl.command.storage;

import static dev.cetera.ctl.command.storage.BackupVerify.pluralize;

import dev.cetera.ctl.backup.BackupException;
import dev.cetera.ctl.backup.Catalog;
import dev.cetera.ctl.backup.Histories;
import dev.cetera.ctl.backup.Marker;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import java.io.IOException;
import java.util.stream.Collectors;

/// The `backup release` command: it shows what giving up a kept chain means, asks, and stores the decision. Only the
/// recorder deletes files, so the command is safe beside one.
final class BackupRelease {
    private BackupRelease() {}

    static void run(Session session) throws CommandException, IOException {
        long number = session.flags().number("chain");
        session.require(number > 0, "backup release requires --chain; 'backup list' shows the kept chains");
        PlanPrompt.requireSimpleFormat(session);
        var source = BackupSource.open(session);
        var catalog = source.catalog();
        var histories = new Histories(catalog);
        var history = histories.ended().stream()
                .filter(ended -> ended.chain().number() == number)
                .findAny()
                .orElseThrow(() -> notKept(number, histories));
        var marker = Marker.releasing(history.chain());
        if (catalog.markers().contains(marker)) {
            session.println("Chain " + number + " is already released.");
            return;
        }
        session.println("Releasing chain " + number + " (" + history.chain().describeEnd() + ").");
        session.println("The recorder then deletes it, with "
                + pluralize(history.chain().snapshots().size(), "snapshot", "s")
                + ", as soon as later chains cover its --retention. That may be within a minute.");
        session.println(describeLatest(source, catalog.with(marker)));
        if (session.flags().isTrue("dry-run")) {
            return;
        }
        PlanPrompt.confirm(session, "Release this chain?");
        marker.addTo(source.store());
        session.println("Released chain " + number + ".");
    }

    private static CommandException notKept(long number, Histories histories) {
        var kept = histories.kept().stream()
                .map(history -> String.valueOf(history.chain().number()))
                .collect(Collectors.joining(", "));
        return new CommandException(
                ExitCode.INVALID_INPUT,
                "chain " + number + " is not kept; "
                        + (kept.isEmpty() ? "no chain is" : "the kept chains are: " + kept));
    }

    private static String describeLatest(BackupSource source, Catalog afterRelease) throws IOException {
        try {
            var chain =
                    RestoreTarget.latest(0).resolve(source.disk(), afterRelease).chain();
            return "--to-latest then restores chain " + chain.number() + " (" + chain.describeEnd() + ").";
        } catch (BackupException e) {
            return "--to-latest is then still refused: " + e.getMessage() + ".";
        }
    }
}
