package dev.cetera.ctl.command.storage;

import dev.cetera.client.Snapshot;
import dev.cetera.ctl.backup.store.Decryption;
import dev.cetera.ctl.backup.store.DirectoryStore;
import dev.cetera.ctl.backup.store.Encryption;
import dev.cetera.ctl.backup.store.FileStreams;
import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.ctl.backup.store.TemporaryFile;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.snapshot.SnapshotStream;
import dev.cetera.disk.Disk;
import dev.cetera.golang.GoStrconv;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Pattern;

/// The snapshot that `--from` or the argument of a `snapshot` command names, if it is in S3 or encrypted. Confined to
/// the thread that runs the command.
record StoredSnapshot(Session session, ObjectStore store, String name) {
    private static final Pattern S3_OBJECT_URL = Pattern.compile("(s3://[^/]+(?:/.*)?)/([^/]+)");

    static StoredSnapshot of(Session session) throws CommandException, IOException {
        return of(session, session.arg(0));
    }

    static StoredSnapshot of(Session session, String argument) throws CommandException, IOException {
        if (ObjectStore.isRemote(argument)) {
            var matcher = S3_OBJECT_URL.matcher(argument);
            session.require(matcher.matches(), GoStrconv.quote(argument) + ": expected s3://BUCKET/KEY");
            return new StoredSnapshot(session, StoreFlags.store(session, matcher.group(1)), matcher.group(2));
        }
        var path = Path.of(argument).toAbsolutePath();
        var directory = Objects.requireNonNullElse(path.getParent(), path);
        return new StoredSnapshot(
                session, new DirectoryStore(Disk.real(), directory), String.valueOf(path.getFileName()));
    }

    static boolean isObjectUrl(String location) {
        return S3_OBJECT_URL.matcher(location).matches();
    }

    /// Whether the argument needs this class to be read.
    static boolean isRemoteOrEncrypted(Session session) throws IOException {
        return ObjectStore.isRemote(session.arg(0)) || Decryption.isEncrypted(Path.of(session.arg(0)));
    }

    /// Stores a member's snapshot. An incomplete one never gets the name.
    void save(Snapshot snapshot, Encryption encryption, V2KeysWarning v2Keys) throws CommandException, IOException {
        var start = new ByteArrayInputStream(snapshot.readNBytes(1));
        var stream = new SnapshotStream(new SequenceInputStream(start, snapshot), snapshot.remaining());
        session.log("clientv3: opened snapshot stream; downloading");
        v2Keys.ask(snapshot);
        store.put(name, snapshot.remaining(), encryption.encrypt(out -> {
            var _ = stream.transferTo(out);
            session.log("clientv3: completed snapshot read; closing");
            stream.checkHash();
        }));
    }

    /// Returns the decrypted bytes, which are closed with the session.
    InputStream read() throws CommandException, IOException {
        return read(StoreFlags.decryption(session));
    }

    private InputStream read(Decryption decryption) throws IOException {
        return decryption.open(Path.of(name), StoreFlags.closeWithSession(session, store.read(name)));
    }

    /// Downloads and decrypts the snapshot, and returns a disk on which its name opens the result.
    Disk download(Decryption decryption) throws IOException {
        var in = read(decryption);
        var file = StoreFlags.closeWithSession(
                session, TemporaryFile.inTmpDir(Disk.real(), session.terminal().temporaryDirectory()));
        var _ = FileStreams.write(file.file(), 0, in::transferTo);
        return file.asDisk(Path.of(name));
    }
}
