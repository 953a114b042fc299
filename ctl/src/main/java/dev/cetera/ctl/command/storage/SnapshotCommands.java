package dev.cetera.ctl.command.storage;

import dev.cetera.client.EtcdException;
import dev.cetera.client.Maintenance;
import dev.cetera.ctl.backup.store.Encryption;
import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.print.ProgressBar;
import dev.cetera.ctl.print.SnapshotPrinter;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Progress;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.snapshot.BackendCheck;
import dev.cetera.ctl.snapshot.KeyHistory;
import dev.cetera.ctl.snapshot.SnapshotFile;
import dev.cetera.ctl.snapshot.SnapshotStatus;
import dev.cetera.disk.Disk;
import dev.cetera.disk.IoErrors;
import dev.cetera.golang.GoHumanize;
import dev.cetera.mvcc.Outcome;
import dev.cetera.paths.NewPaths;
import dev.cetera.schema.Revision;
import dev.cetera.version.Feature;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;

/// The `snapshot` commands, which save a member's snapshot, inspect it, and restore it as a member of a new cluster,
/// and `hashkv`, which hashes the history in such a file.
public final class SnapshotCommands {
    public static final Command<Session> SNAPSHOT = Command.group(
            "snapshot <subcommand>",
            "Saves, inspects and restores snapshots",
            List.of(),
            List.of(
                    Command.of(
                            "save <filename>",
                            "Saves a snapshot of a member's backend to a file",
                            SnapshotCommands::save,
                            BackupCommands.ENCRYPT_TO),
                    Command.of(
                            "restore <filename> [options]",
                            "Creates a member's data directory from a snapshot",
                            SnapshotCommands::restore,
                            RestoreFlags.withCommandFlags(
                                    Flag.number(
                                            "bump-revision",
                                            Revision.RESTORE_BUMP,
                                            "raise the revision by this much; if given, also as 0, the result is etcdutl's, with its cluster ID"),
                                    Flag.bool(
                                            "mark-compacted",
                                            false,
                                            "required beside a --bump-revision above 0; a raised revision is always marked as compacted"),
                                    Flag.number(
                                            "initial-memory-map-size", 0, "ignored; accepted for etcdutl's scripts"),
                                    Flag.bool(
                                            "skip-hash-check",
                                            false,
                                            "do not verify the checksum; needed for a file copied from a data directory"),
                                    BackupCommands.IDENTITY)),
                    Command.<Session>of(
                                    "status <filename>",
                                    "Shows the hash, revision, key count and size of a snapshot",
                                    SnapshotCommands::status,
                                    BackupCommands.IDENTITY)
                            .withDescription("""
                                    The simple output format is one line of comma-separated fields:
                                    hash, revision, total keys, total size.
                                    """)));

    public static final Command<Session> HASHKV = Command.of(
            "hashkv <filename>",
            "Shows a hash of the key-value history in a snapshot or backend file",
            SnapshotCommands::hashKv,
            Flag.number("rev", 0, "hash the history up to this revision; 0 for all of it"));

    private static final int CHUNK_BYTES = 1 << 16;

    private SnapshotCommands() {}

    private static void save(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 1, "snapshot save expects one argument");
        if (!ObjectStore.isRemote(session.arg(0))) {
            NewPaths.check("the file", Path.of(session.arg(0)));
        }
        var encryption = StoreFlags.encryption(session);
        var v2Keys = new V2KeysWarning(session);
        var version = encryption.isEnabled() || ObjectStore.isRemote(session.arg(0))
                ? saveToStore(session, encryption, v2Keys)
                : saveToFile(session, v2Keys);
        session.println("Snapshot saved at " + session.arg(0));
        if (!version.isEmpty() && session.has(Feature.CTL_STORAGE_COLUMNS)) {
            session.println("Server version " + version);
        }
        v2Keys.print();
    }

    /// Returns the storage version, as does [#saveToFile].
    private static String saveToStore(Session session, Encryption encryption, V2KeysWarning v2Keys)
            throws CommandException, IOException {
        var destination = StoredSnapshot.of(session);
        try (var snapshot = maintenance(session).snapshot()) {
            destination.save(snapshot, encryption, v2Keys);
            return snapshot.storageVersion();
        } catch (EtcdException e) {
            throw new CommandException(ExitCode.INTERRUPTED, RpcException.goMessage(e));
        }
    }

    private static String saveToFile(Session session, V2KeysWarning v2Keys) throws CommandException, IOException {
        var path = Path.of(session.arg(0));
        var partFile = Path.of(session.arg(0) + ".part");
        FileChannel out;
        try {
            // A leftover file may be a link, or open in another user's process.
            if (!Files.isDirectory(partFile)) {
                Files.deleteIfExists(partFile);
            }
            out = SnapshotFile.create(partFile);
        } catch (IOException e) {
            throw CommandException.badArguments("could not open " + partFile + " (" + reason(e, "open") + ")");
        }
        String version;
        try (out) {
            version = receive(session, out, v2Keys);
        } catch (EtcdException | IOException | CommandException e) {
            Files.deleteIfExists(partFile);
            throw switch (e) {
                case CommandException failure -> failure;
                case EtcdException failure ->
                    new CommandException(ExitCode.INTERRUPTED, RpcException.goMessage(failure));
                default -> new CommandException(ExitCode.INTERRUPTED, IoErrors.describe((IOException) e));
            };
        }
        try {
            Files.move(partFile, path, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new CommandException(
                    ExitCode.IO, "could not rename " + partFile + " to " + path + " (" + reason(e, "rename") + ")");
        }
        Disk.real().syncDirectory(path.toAbsolutePath().resolveSibling(""));
        return version;
    }

    /// Returns the maintenance client. A snapshot has a timeout only if `--command-timeout` is on the command line,
    /// because the environment variable is meant for short commands.
    private static Maintenance maintenance(Session session) throws CommandException, IOException {
        var maintenance = session.connectedClient().maintenance();
        var timeout = session.timeout();
        return session.flags().isSet("command-timeout") && timeout.isPositive()
                ? maintenance.within(timeout)
                : maintenance;
    }

    /// Returns the storage version that the member reports; empty for none.
    private static String receive(Session session, FileChannel out, V2KeysWarning v2Keys)
            throws CommandException, IOException {
        try (var snapshot = maintenance(session).snapshot()) {
            var chunk = new byte[CHUNK_BYTES];
            int count = snapshot.read(chunk);
            SnapshotFile.prepareHash(snapshot.remaining());
            session.log("clientv3: opened snapshot stream; downloading");
            v2Keys.ask(snapshot);
            try (var progress = session.progress(
                    ProgressBar.Visibility.DELAYED, Math.max(1, count + snapshot.remaining()), GoHumanize::bytes)) {
                for (; count >= 0; count = snapshot.read(chunk)) {
                    for (var bytes = ByteBuffer.wrap(chunk, 0, count); bytes.hasRemaining(); ) {
                        var _ = out.write(bytes);
                    }
                    progress.add(count);
                }
            }
            session.log("clientv3: completed snapshot read; closing");
            SnapshotFile.checkAndSync(out);
            return snapshot.storageVersion();
        }
    }

    private static void status(Session session) throws CommandException {
        session.require(session.args().size() == 1, "snapshot status requires exactly one argument");
        var _ = session.format();
        boolean showStorageVersion = session.has(Feature.CTL_STORAGE_COLUMNS);
        try {
            var stored = StoredSnapshot.isRemoteOrEncrypted(session) ? StoredSnapshot.of(session) : null;
            var path = stored == null ? existingFile(session) : Path.of(stored.name());
            var disk = stored == null ? Disk.real() : stored.download(StoreFlags.decryption(session));
            BackendCheck.require(disk, path, session.arg(0));
            var count = showStorageVersion ? SnapshotStatus.Count.LIVE_KEYS : SnapshotStatus.Count.ENTRIES;
            var status = SnapshotStatus.of(disk, path, count, session.terminal().temporaryDirectory());
            session.print(SnapshotPrinter.status(
                    status.hash(),
                    status.revision(),
                    status.totalKeys(),
                    status.totalSize(),
                    showStorageVersion ? status.storageVersion() : null));
        } catch (NoSuchFileException e) {
            throw new CommandException(ExitCode.ERROR, reason(e, "stat"));
        } catch (IOException e) {
            throw new CommandException(ExitCode.ERROR, e.getMessage());
        }
    }

    private static void hashKv(Session session) throws CommandException {
        session.require(session.args().size() == 1, "hashkv requires exactly one argument");
        var path = existingFile(session);
        try {
            BackendCheck.require(Disk.real(), path, session.arg(0));
            var scratch = session.terminal().temporaryDirectory();
            switch (KeyHistory.hash(Disk.real(), path, session.flags().number("rev"), scratch)) {
                case Outcome.Success(var hash) ->
                    session.print(SnapshotPrinter.hashKv(
                            Integer.toUnsignedLong(hash.hash()), hash.revision(), hash.compactRevision()));
                case Outcome.Refused(var refusal) ->
                    throw new CommandException(ExitCode.ERROR, refusal.text().replace("etcdserver: ", ""));
            }
        } catch (IOException e) {
            throw new CommandException(ExitCode.ERROR, e.getMessage());
        }
    }

    private static Path existingFile(Session session) throws CommandException {
        var _ = session.format();
        var path = Path.of(session.arg(0));
        if (!Files.exists(path)) {
            throw new CommandException(ExitCode.ERROR, "stat " + path + ": no such file or directory");
        }
        return path;
    }

    private static void restore(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 1, "snapshot restore requires exactly one argument");
        var bump = RevisionBump.of(session);
        var report = new ArrayList<String>();
        RestoreDestination.of(session).restore(snapDirectory -> {
            copy(session, snapDirectory);
            var plan = bump.plan(snapDirectory);
            report.addAll(plan.report());
            return plan.backend();
        });
        // As with etcdutl, standard output stays empty.
        report.forEach(session::warn);
    }

    private static void copy(Session session, Path snapDirectory) throws CommandException, IOException {
        try {
            if (StoredSnapshot.isRemoteOrEncrypted(session)) {
                copy(session, StoredSnapshot.of(session).read(), snapDirectory, Progress.NONE);
                return;
            }
        } catch (NoSuchFileException e) {
            throw new CommandException(ExitCode.INVALID_INPUT, reason(e, "open"));
        }
        var source = Path.of(session.arg(0));
        if (!Files.exists(source)) {
            throw new CommandException(ExitCode.INVALID_INPUT, "open " + source + ": no such file or directory");
        }
        SnapshotFile.prepareHash(Files.size(source));
        try (var progress = session.progress(
                        ProgressBar.Visibility.DELAYED, Math.max(1, Files.size(source)), GoHumanize::bytes);
                var in = Files.newInputStream(source)) {
            copy(session, in, snapDirectory, progress);
        }
    }

    private static void copy(Session session, InputStream source, Path snapDirectory, Progress progress)
            throws CommandException, IOException {
        var checks = session.flags().isTrue("skip-hash-check") ? SnapshotFile.Checks.NONE : SnapshotFile.Checks.HASH;
        var copy = snapDirectory.resolve("db");
        try {
            SnapshotFile.copy(source, copy, checks, progress::add);
        } catch (SnapshotFile.MissingHashException e) {
            requireBackend(session, copy);
            throw CommandException.badArguments(String.valueOf(e.getMessage()));
        } catch (SnapshotFile.WrongHashException e) {
            requireBackend(session, copy);
            throw new CommandException(ExitCode.INVALID_INPUT, e.getMessage());
        }
        requireBackend(session, copy);
    }

    private static void requireBackend(Session session, Path copy) throws CommandException, IOException {
        try {
            BackendCheck.require(Disk.real(), copy, session.arg(0));
        } catch (BackendCheck.NoBackendException e) {
            throw new CommandException(ExitCode.INVALID_INPUT, e.getMessage());
        }
    }

    private static String reason(IOException e, String call) {
        return e instanceof NoSuchFileException notFound
                ? call + " " + notFound.getFile() + ": no such file or directory"
                : IoErrors.describe(e);
    }
}
