package dev.cetera.ctl.command.storage;

import dev.cetera.ctl.past.SpaceCounter;
import dev.cetera.ctl.past.SpacePrinter;
import dev.cetera.ctl.print.Format;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import java.io.IOException;

/// The `space` command. Stateless.
final class SpaceCommand {
    private static final int MAX_ROWS = 1000;
    private static final int MAX_DEPTH = 16;

    private SpaceCommand() {}

    static void run(Session session) throws CommandException, IOException {
        var flags = session.flags();
        long rows = flags.number("limit");
        long depth = flags.number("depth");
        session.require(session.args().isEmpty(), "space takes no arguments; name the snapshot with --from");
        session.require(
                PastSource.isRequested(session),
                "space requires --from, because a cluster does not report the size of its history; run 'ceteractl"
                        + " snapshot save FILE', and then 'ceteractl space --from FILE'");
        session.require(rows >= 1 && rows <= MAX_ROWS, "--limit must be from 1 to " + MAX_ROWS + ", not " + rows);
        session.require(depth >= 1 && depth <= MAX_DEPTH, "--depth must be from 1 to " + MAX_DEPTH + ", not " + depth);
        var format = session.format();
        if (format == Format.FIELDS || format == Format.PROTOBUF) {
            throw new CommandException(
                    ExitCode.BAD_FEATURE, "space supports the output formats simple, table and json");
        }
        var prefix = Session.bytes(flags.rawText("prefix"));
        var scratch = session.terminal().temporaryDirectory();
        var report = PastSource.open(session, flags.number("rev"))
                .read(history -> SpaceCounter.count(history, prefix, (int) depth, (int) rows, scratch));
        if (format == Format.JSON) {
            session.println(SpacePrinter.json(report));
        } else {
            session.out().print(SpacePrinter.text(report));
        }
    }
}
