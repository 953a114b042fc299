package dev.cetera.ctl.command.transfer;

import dev.cetera.ctl.command.storage.PastSource;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.session.Session;

/// The names and flags of `export`, `diff` and `import`. Their actions are in other classes, which load only when they
/// run.
public final class TransferCommands {
    private static final Flag MOVE = Flag.bool("move", false, "replace the file's own prefix by --prefix");

    public static final Command<Session> EXPORT = Command.of(
            "export --prefix <prefix> [--output <file>] [options]",
            "Saves the keys of a prefix, as of one revision, as a JSON file",
            session -> ExportCommand.run(session),
            PastSource.withCommandFlags(
                    Flag.text("prefix", "", "export the keys that start with this; empty for all"),
                    Flag.text("output", "", "the file to write; standard output if omitted"),
                    Flag.number("rev", 0, "the revision to export; 0 for the newest"),
                    Flag.bool("secrets", false, "include Secrets, unencrypted"),
                    Flag.bool("leased", false, "include keys that have a lease; an import makes them permanent"),
                    Flag.bool("allow-empty", false, "succeed although no key is exported")));

    public static final Command<Session> DIFF = Command.<Session>of(
                    "diff <file> [<newer file>] [options]",
                    "Shows what importing a file would change, or how two files differ",
                    session -> DiffCommand.run(session),
                    Flag.text("prefix", "", "compare the keys that start with this; the file's prefix if omitted"),
                    MOVE,
                    Flag.bool("secrets", false, "show the values of Secrets"))
            .withDescription("""
                    Exits with 0 if the keys are equal, and with 10 if they differ. Keys with a lease are ignored.
                    """);

    public static final Command<Session> IMPORT = Command.<Session>of(
                    "import <file> --prefix <prefix> [options]",
                    "Writes the keys of an export file in one revision, after saving an undo file",
                    session -> ImportCommand.run(session),
                    Flag.text("prefix", "", "write only keys that start with this"),
                    MOVE,
                    Flag.bool("prune", false, "delete the keys of the prefix that the file lacks"),
                    Flag.bool("allow-empty", false, "prune although the file has no key"),
                    Flag.text("undo-file", "", "where to save the old values; below ~/.local/state if omitted"),
                    Flag.number("unchanged-since", 0, "refuse if a key to change was written after this revision"),
                    Flag.bool("batches", false, "write in several revisions if one transaction cannot hold all"),
                    Flag.bool("force", false, "apply an undo file also to another cluster, or over later writes"),
                    Flag.bool("dry-run", false, "only show what would be created, changed and deleted"),
                    Flag.bool("yes", false, "do not ask for confirmation"))
            .withDescription("""
                    To roll an import back, import its undo file. Keys with a lease are never changed.
                    """);

    private TransferCommands() {}
}
