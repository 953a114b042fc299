package dev.cetera.ctl.command.storage;

import com.google.protobuf.ByteString;
import dev.cetera.ctl.backup.BackupException;
import dev.cetera.ctl.backup.Histories;
import dev.cetera.ctl.backup.RestorePoint;
import dev.cetera.ctl.backup.store.Decryption;
import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.ctl.backup.store.StoreException;
import dev.cetera.ctl.backup.store.WrongIdentityException;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.past.Meter;
import dev.cetera.ctl.past.StoredHistory;
import dev.cetera.ctl.print.ProgressBar;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.snapshot.BackendCheck.NoBackendException;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The past state that `--from` names: a snapshot file, a copied backend or a continuous backup, at one revision. It
/// starts no server, never writes to its source, and closes with the session. Confined to the thread that runs the
/// command.
///
/// A source that is missing, damaged or lacks the revision fails with [ExitCode#INVALID_INPUT]. Reading has a timeout
/// only if `--command-timeout` is on the command line.
public final class PastSource {
    /// Which snapshot of a continuous backup the log is replayed on.
    enum Base {
        /// The quickest to read.
        NEWEST,
        /// The one with the longest history.
        OLDEST
    }

    /// Reads from the source.
    interface Reader<T> {
        T read(StoredHistory history) throws IOException;
    }

    private final Session session;
    private final TimeLimit timeLimit;
    private final StoredHistory history;
    private final @Nullable RestorePoint point;

    private PastSource(Session session, TimeLimit timeLimit, StoredHistory history, @Nullable RestorePoint point) {
        this.session = session;
        this.timeLimit = timeLimit;
        this.history = StoreFlags.closeWithSession(session, history);
        this.point = point;
    }

    /// Returns the flags of a command that has `--from`: those of the source, and then its own.
    public static Flag[] withCommandFlags(Flag... commandFlags) {
        var sourceFlags = Stream.of(
                Flag.text("from", "", "read this snapshot, copied backend or continuous backup; a path or s3:// URL"),
                BackupCommands.IDENTITY,
                Flag.number("to-revision", 0, "read --from as of this revision; 0 for its newest"),
                Flag.text("to-time", "", "read a continuous backup as of this RFC 3339 time"),
                Flag.number("chain", 0, "the chain of a continuous backup, if there is a choice"));
        return Stream.concat(sourceFlags, Stream.of(commandFlags)).toArray(Flag[]::new);
    }

    /// Returns whether the command line has `--from`. Without it, the other flags of the source are refused.
    public static boolean isRequested(Session session) throws CommandException {
        var flags = session.flags();
        for (var name : List.of("identity", "to-revision", "to-time", "chain")) {
            session.require(flags.isSet("from") || !flags.isSet(name), "--" + name + " requires --from");
        }
        return flags.isSet("from");
    }

    /// Opens and verifies the source.
    ///
    /// @param revision the command's `--rev`; 0 leaves the choice to the flags, whose default is the newest
    public static PastSource open(Session session, long revision) throws CommandException, IOException {
        return open(session, revision, Base.NEWEST);
    }

    static PastSource open(Session session, long revision, Base base) throws CommandException, IOException {
        var location = session.flags().text("from");
        session.require(!location.isEmpty(), "--from: expected a snapshot, a copied backend or a continuous backup");
        var _ = session.format();
        var opener = new Opener(session, location, RestoreTarget.orLatest(session, revision), base);
        return guard(opener.timeLimit, opener::open);
    }

    /// Returns the revision that is read.
    public long revision() {
        return history.revision();
    }

    /// Passes the keys of a range to `keys` in their order, after reading the whole source. A range beyond 4 MB is
    /// sorted in a temporary file.
    ///
    /// @param end as in a range request: exclusive, empty for the one key `from`, or a zero byte for no end
    public void forEachKey(ByteString from, ByteString end, StoredHistory.KeyVisitor keys)
            throws CommandException, IOException {
        var _ = read(stored -> {
            stored.forEachKey(from, end, session.terminal().temporaryDirectory(), keys);
            return stored;
        });
    }

    <T> T read(Reader<T> reader) throws CommandException, IOException {
        return guard(timeLimit, () -> reader.read(history));
    }

    /// Returns the point that is read, if the source is a continuous backup.
    Optional<RestorePoint> point() {
        return Optional.ofNullable(point);
    }

    private static <T> T guard(TimeLimit timeLimit, TimeLimit.Step<T> step) throws CommandException, IOException {
        try {
            return timeLimit.run(step);
        } catch (BackupException | CorruptionException | NoBackendException | WrongIdentityException e) {
            throw new CommandException(ExitCode.INVALID_INPUT, e.getMessage());
        }
    }

    /// Finds out which kind of source a location is, and opens it.
    private static final class Opener {
        private final Session session;
        private final String location;
        private final RestoreTarget target;
        private final Base base;
        private final Decryption decryption;
        private final TimeLimit timeLimit;
        private final Meter meter;

        Opener(Session session, String location, RestoreTarget target, Base base) throws CommandException {
            this.session = session;
            this.location = location;
            this.target = target;
            this.base = base;
            this.decryption = StoreFlags.decryption(session);
            this.timeLimit = new TimeLimit(session);
            this.meter = (total, formatter) -> session.progress(ProgressBar.Visibility.DELAYED, total, formatter);
        }

        PastSource open() throws CommandException, IOException {
            if (ObjectStore.isRemote(location)) {
                return openRemote();
            }
            var path = Path.of(location);
            if (Files.isDirectory(path.resolve("member/snap"))) {
                throw new BackupException(
                        location + " is a data directory; name its backend, " + path.resolve("member/snap/db"));
            }
            if (Files.isDirectory(path)) {
                return openBackup(BackupSource.read(session, location, decryption));
            }
            if (!Files.isRegularFile(path)) {
                throw new BackupException(
                        location + (Files.exists(path) ? " is not a regular file" : ": no such file or directory"));
            }
            return Decryption.isEncrypted(path) ? download() : openFile(Disk.real(), path);
        }

        /// A URL is a prefix or an object, and a user's permissions may cover only one of them.
        private PastSource openRemote() throws CommandException, IOException {
            IOException noBackup;
            try {
                var backup = BackupSource.read(session, location, decryption);
                if (!backup.catalog().chains().isEmpty() || !StoredSnapshot.isObjectUrl(location)) {
                    return openBackup(backup);
                }
                noBackup = new BackupException(location + " holds no backup, and is no snapshot");
            } catch (StoreException e) {
                if (e.isTemporary() || !StoredSnapshot.isObjectUrl(location)) {
                    throw e;
                }
                noBackup = e;
            }
            try {
                return download();
            } catch (NoSuchFileException | StoreException e) {
                throw e instanceof StoreException failure && failure.isTemporary() ? failure : noBackup;
            }
        }

        private PastSource download() throws CommandException, IOException {
            var stored = StoredSnapshot.of(session, location);
            return openFile(stored.download(decryption), Path.of(stored.name()));
        }

        private PastSource openFile(Disk disk, Path path) throws CommandException, IOException {
            session.require(
                    target.time() == null && target.chain() == 0,
                    "--to-time and --chain require a continuous backup; a snapshot has only revisions");
            return new PastSource(session, timeLimit, StoredHistory.ofFile(disk, path, target.revision(), meter), null);
        }

        private PastSource openBackup(BackupSource backup) throws IOException {
            var point = target.resolve(backup.disk(), backup.catalog());
            // The cluster ID does not show this: an emptied cluster keeps it, and counts the same revisions again.
            if (!new Histories(backup.catalog()).isCurrent(point.chain())) {
                session.warn("Warning: revision " + point.revision() + " is that of chain "
                        + point.chain().number() + ", which another history has followed");
            }
            var history = StoredHistory.ofBackup(
                    backup.disk(),
                    base == Base.OLDEST ? point.oldestFirst() : point,
                    meter,
                    problem -> session.warn("Warning: " + problem));
            return new PastSource(session, timeLimit, history, point);
        }
    }
}
