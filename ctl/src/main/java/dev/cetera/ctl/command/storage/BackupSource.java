package dev.cetera.ctl.command.storage;

import dev.cetera.ctl.backup.BackupException;
import dev.cetera.ctl.backup.Catalog;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.disk.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// The backup that `--from` names, as of the time it was opened. Confined to the thread that runs the command.
///
/// @param disk opens the files of the catalog
record BackupSource(Disk disk, Catalog catalog) {
    /// Opens the backup, which must have a restorable chain.
    static BackupSource open(Session session) throws CommandException, IOException {
        var command = "backup " + session.line().command().name();
        var from = session.flags().text("from");
        session.needs(session.words().isEmpty(), command + " takes no arguments; name the directory with --from");
        session.needs(!from.isEmpty(), command + " requires --from");
        var _ = session.format();
        try {
            var source = read(from);
            var _ = source.catalog.restorable();
            return source;
        } catch (BackupException e) {
            throw new CommandException(ExitCode.INVALID_INPUT, e.getMessage());
        }
    }

    private static BackupSource read(String from) throws IOException {
        if (!Files.isDirectory(Path.of(from))) {
            throw new BackupException(from + " is not a directory");
        }
        return new BackupSource(Disk.real(), Catalog.read(Disk.real(), Path.of(from)));
    }
}
