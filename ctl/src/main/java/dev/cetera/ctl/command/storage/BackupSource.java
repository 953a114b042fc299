package dev.cetera.ctl.command.storage;

import dev.cetera.ctl.backup.BackupException;
import dev.cetera.ctl.backup.Catalog;
import dev.cetera.ctl.backup.archive.ArchiveCatalog;
import dev.cetera.ctl.backup.archive.ObjectCache;
import dev.cetera.ctl.backup.store.Decryption;
import dev.cetera.ctl.backup.store.ObjectStore;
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
record BackupSource(ObjectStore store, Disk disk, Catalog catalog) {
    /// Opens the backup, which must have a restorable chain.
    static BackupSource open(Session session) throws CommandException, IOException {
        return open(session, StoreFlags.decryption(session));
    }

    /// As [#open(Session)], for a command that opens it repeatedly. Standard input gives its identities only once.
    static BackupSource open(Session session, Decryption decryption) throws CommandException, IOException {
        var command = "backup " + session.line().command().name();
        var location = session.flags().text("from");
        session.require(session.args().isEmpty(), command + " takes no arguments; name the directory with --from");
        session.require(!location.isEmpty(), command + " requires --from");
        var _ = session.format();
        try {
            var source = read(session, location, decryption);
            var _ = source.catalog.restorable();
            return source;
        } catch (BackupException e) {
            throw new CommandException(ExitCode.INVALID_INPUT, e.getMessage());
        }
    }

    /// Reads the catalog at a location, which may be empty.
    static BackupSource read(Session session, String location, Decryption decryption)
            throws CommandException, IOException {
        boolean remote = ObjectStore.isRemote(location);
        if (!remote && !Files.isDirectory(Path.of(location))) {
            throw new BackupException(location + " is not a directory");
        }
        var store = StoreFlags.store(session, location);
        boolean isArchive = ArchiveCatalog.existsIn(store);
        if (!remote && !isArchive) {
            return new BackupSource(store, Disk.real(), Catalog.read(Disk.real(), Path.of(location)));
        }
        var scratch = session.terminal().temporaryDirectory().toAbsolutePath();
        var cache = StoreFlags.closeWithSession(session, new ObjectCache(Disk.real(), store, decryption, scratch));
        if (isArchive) {
            return new BackupSource(store, cache, ArchiveCatalog.read(store));
        }
        // Without an archive, the prefix may hold a copy of a backup directory.
        var copy = Catalog.read(cache, ObjectCache.ROOT);
        return new BackupSource(
                store, cache, new Catalog(store.location(), copy.chains(), copy.markers(), copy.authChanges()));
    }
}
