package dev.cetera.ctl.command.storage;

import dev.cetera.ctl.backup.ChangeListing;
import dev.cetera.ctl.print.Format;
import dev.cetera.ctl.print.JsonPrinter;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.time.Instant;
import java.util.Objects;

/// The `backup log` command, which prints changes as it reads them.
final class BackupLog {
    /// Checking for a closed pipe flushes the output, so it is not done for every line.
    private static final int LINES_PER_CHECK = 1024;

    private final Session session;
    private final boolean json;
    private long lines;
    private int problems;

    private BackupLog(Session session, boolean json) {
        this.session = session;
        this.json = json;
    }

    static void run(Session session) throws CommandException, IOException {
        var format = session.format();
        if (format != Format.SIMPLE && format != Format.JSON) {
            throw new CommandException(
                    ExitCode.BAD_FEATURE, session.flags().text("write-out") + " not supported as output format");
        }
        try {
            new BackupLog(session, format == Format.JSON).list();
        } catch (IOException e) {
            if (session.terminal().out().checkError()) {
                throw CommandException.alreadyReported(ExitCode.BROKEN_PIPE);
            }
            throw e;
        }
    }

    private void list() throws CommandException, IOException {
        var flags = session.flags();
        session.require(flags.number("rev") >= 0, "--rev must not be negative");
        var since = Objects.requireNonNullElse(RestoreTarget.parseTime(session, "since"), Instant.MIN);
        var source = BackupSource.open(session);
        long chainNumber = flags.number("chain");
        var chains = source.catalog().chains().stream()
                .filter(chain -> chainNumber == 0 || chain.number() == chainNumber)
                .toList();
        if (chains.isEmpty()) {
            throw new CommandException(
                    ExitCode.INVALID_INPUT, source.catalog().location() + " has no chain " + chainNumber);
        }
        var prefix = Session.bytes(flags.rawText("prefix"));
        var scratch = session.terminal().temporaryDirectory();
        try (var listing = new ChangeListing(source.disk(), prefix, flags.number("rev"), since, scratch)) {
            for (var chain : chains) {
                listing.list(chain, this::print, problem -> {
                    session.warn("Warning: " + problem);
                    problems++;
                });
            }
        }
        if (problems > 0) {
            throw new CommandException(ExitCode.INVALID_INPUT, "the backup is damaged, so changes may be missing");
        }
    }

    private void print(ChangeListing.Change change) throws IOException {
        var type = change.delete() ? "DELETE" : "PUT";
        if (json) {
            session.println(new JsonPrinter()
                    .open()
                    .name("chain")
                    .raw(change.chain())
                    .name("revision")
                    .raw(change.revision())
                    .name("time")
                    .text(change.time().toString())
                    .name("type")
                    .text(type)
                    .name("key")
                    .base64(change.key())
                    .close()
                    .toString());
        } else {
            session.println(change.chain() + ", " + change.revision() + ", " + change.time() + ", " + type + ", "
                    + GoStrconv.quote(change.key()));
        }
        if (++lines % LINES_PER_CHECK == 0 && session.terminal().out().checkError()) {
            throw new IOException("standard output is closed");
        }
    }
}
