package dev.cetera.ctl.command.storage;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.console.service.Values;
import dev.cetera.ctl.past.ClusterVersions;
import dev.cetera.ctl.past.HistoryPrinter;
import dev.cetera.ctl.past.HistoryPrinter.Content;
import dev.cetera.ctl.past.HistoryPrinter.End;
import dev.cetera.ctl.past.KeyVersions;
import dev.cetera.ctl.past.StoredVersions;
import dev.cetera.ctl.print.Format;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;

/// The `history` command. Confined to the thread that runs it.
final class HistoryCommand {
    private final Session session;
    private final ByteString key;
    private final boolean isJson;
    private final HistoryPrinter printer;

    private HistoryCommand(Session session) throws CommandException {
        this.session = session;
        this.key = Session.bytes(session.args().getFirst());
        this.isJson = session.format() == Format.JSON;
        this.printer = new HistoryPrinter(content(session));
    }

    static void run(Session session) throws CommandException, IOException {
        var flags = session.flags();
        session.require(
                session.args().size() == 1 && !session.args().getFirst().isEmpty(),
                "history requires one key as its argument");
        session.require(flags.number("rev") >= 0, "--rev must not be negative");
        session.require(flags.number("limit") >= 0, "--limit must not be negative");
        if (session.format() != Format.SIMPLE && session.format() != Format.JSON) {
            throw new CommandException(ExitCode.BAD_FEATURE, "history supports the output formats simple and json");
        }
        var command = new HistoryCommand(session);
        if (PastSource.isRequested(session)) {
            command.readSource(flags.number("rev"));
        } else {
            command.readCluster(flags.number("rev"));
        }
    }

    private static Content content(Session session) {
        var flags = session.flags();
        if (Values.isSecret(Session.key(session.args().getFirst())) && !flags.isTrue("secrets")) {
            return Content.HIDDEN;
        }
        if (flags.isTrue("diff")) {
            return Content.DIFF;
        }
        return flags.isTrue("hex") ? Content.HEX : Content.VALUE;
    }

    private void readCluster(long revision) throws CommandException, IOException {
        var versions = new ClusterVersions(session, key, revision);
        var newest = versions.next();
        if (newest == null) {
            throw new CommandException(
                    ExitCode.ERROR,
                    GoStrconv.quote(key) + " does not exist" + (revision == 0 ? "" : " at revision " + revision)
                            + "; for a deleted key, run 'ceteractl snapshot save FILE' and add --from FILE");
        }
        print(newest, versions, 0);
    }

    private void readSource(long revision) throws CommandException, IOException {
        var source = PastSource.open(session, revision, PastSource.Base.OLDEST);
        try (var versions = new StoredVersions(session.terminal().temporaryDirectory())) {
            long compactRevision = source.read(history -> {
                versions.collect(history, key);
                return history.compactRevision();
            });
            var newest = versions.next();
            if (newest == null) {
                throw new CommandException(
                        ExitCode.ERROR,
                        session.flags().text("from") + " has no version of " + GoStrconv.quote(key) + " in revisions "
                                + Math.max(1, compactRevision) + " to " + source.revision());
            }
            print(newest, versions, compactRevision);
        }
    }

    private void print(KeyValue newest, KeyVersions versions, long compactRevision)
            throws CommandException, IOException {
        long limit = session.flags().number("limit");
        var separator = HistoryPrinter.jsonStart(key);
        var version = newest;
        for (long count = 1; ; count++) {
            var older = versions.next();
            write(isJson ? separator + printer.json(version, older) : printer.text(version, older));
            if (older == null || count == limit) {
                var oldestEnd = version.getVersion() == 1 ? End.CREATED : End.COMPACTED;
                var end = older == null ? oldestEnd : End.LIMIT;
                write(isJson ? HistoryPrinter.jsonEnd(end) : HistoryPrinter.text(end, compactRevision));
                return;
            }
            separator = ",";
            version = older;
        }
    }

    private void write(String text) throws CommandException {
        session.out().print(text);
        if (session.terminal().out().checkError()) {
            throw CommandException.alreadyReported(ExitCode.BROKEN_PIPE);
        }
    }
}
