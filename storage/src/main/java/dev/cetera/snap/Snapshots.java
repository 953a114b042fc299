package dev.cetera.snap;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.OpenMode;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.ProtoReader;
import dev.cetera.raftpb.ProtoWriter;
import dev.cetera.raftpb.RaftCodec;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.LongPredicate;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Manages the snapshot files in a directory. Immutable and thread-safe, but only one snapshot may be saved at a time.
///
/// ```
/// file   1: crc of data (CRC-32C), 2: data
/// data   raftpb.Snapshot, whose data is the v2 store as JSON
/// name   term, then index, so that names sort from oldest to newest
/// ```
public final class Snapshots {
    private static final String SNAPSHOT_SUFFIX = ".snap";
    private static final String BROKEN_SUFFIX = ".broken";
    private static final String DATABASE_SUFFIX = ".snap.db";
    /// The name prefix of a database that is being received. A number follows, as in etcd.
    static final String TEMP_PREFIX = "tmp";

    private static final String DEFRAG_PREFIX = "db.tmp";
    private static final String EMPTY_SNAPSHOT_ERROR = "snap: empty snapshot";

    private final Disk disk;
    private final Path dir;
    private final BiConsumer<Level, String> log;

    /// Creates a manager for `dir`.
    ///
    /// @param log receives etcd's log messages about corrupt, unexpected and deleted files
    public Snapshots(Disk disk, Path dir, BiConsumer<Level, String> log) {
        this.disk = disk;
        this.dir = dir;
        this.log = log;
    }

    /// Writes a snapshot. On return, the file and its directory entry are durable. An incomplete file is deleted.
    public void save(Snapshot snapshot) throws IOException {
        save(snapshot.meta(), encode(snapshot));
    }

    /// Encodes a snapshot for [#save(SnapshotMeta, byte\[\])].
    public static byte[] encode(Snapshot snapshot) {
        return RaftCodec.encode(snapshot);
    }

    /// Like [#save(Snapshot)], for a snapshot that is already encoded.
    public void save(SnapshotMeta meta, byte[] data) throws IOException {
        int crc = crc(data);
        if (crc == 0) {
            // etcd cannot read a snapshot whose CRC is 0. The chance is 1 in 2^32, and the next snapshot has another
            // CRC.
            throw new IOException("snap: checksum of the snapshot at index " + meta.index()
                    + " is 0, which readers treat as missing");
        }
        var header = new ProtoWriter(32).varint(1, Integer.toUnsignedLong(crc)).bytesHeader(2, data.length);
        var path = file(meta);
        try (var file = disk.open(path, OpenMode.CREATE)) {
            file.truncate(0);
            file.write(ByteBuffer.wrap(header.buffer(), 0, header.size()), 0);
            file.write(ByteBuffer.wrap(data), header.size());
            file.sync();
        } catch (IOException e) {
            try {
                disk.delete(path);
            } catch (IOException suppressed) {
                e.addSuppressed(suppressed);
            }
            throw e;
        }
        disk.syncDirectory(dir);
    }

    /// Decides whether a snapshot may be used.
    @FunctionalInterface
    public interface Validator {
        boolean accepts(SnapshotMeta meta) throws IOException;
    }

    /// Returns the newest readable snapshot that `validator` accepts, or null if there is none. Corrupt files are
    /// renamed with the suffix `.broken`.
    public @Nullable Snapshot loadNewest(Validator validator) throws IOException {
        var names = new ArrayList<String>();
        for (var name : disk.list(dir)) {
            if (name.endsWith(SNAPSHOT_SUFFIX)) {
                names.add(name);
            } else if (!name.equals("db") && !name.startsWith(DEFRAG_PREFIX) && !PartialTransfers.isPart(name)) {
                log.accept(Level.WARNING, "skipped unexpected non snapshot file " + name);
            }
        }
        for (var name : names.reversed()) {
            var snapshot = loadOrMarkBroken(name);
            if (snapshot != null && validator.accepts(snapshot.meta())) {
                return snapshot;
            }
        }
        return null;
    }

    /// Returns the corrupt files that [#loadNewest] has renamed, in this run or an earlier one.
    public List<Path> brokenFiles() throws IOException {
        return disk.list(dir).stream()
                .filter(name -> name.endsWith(BROKEN_SUFFIX))
                .map(dir::resolve)
                .toList();
    }

    /// Reads a snapshot file.
    ///
    /// @throws CorruptionException with `snap: empty snapshot`, `snap: crc mismatch` or a decoding error
    public static Snapshot load(Disk disk, Path file) throws IOException {
        byte[] bytes = readAll(disk, file);
        try {
            return decode(bytes);
        } catch (MalformedException e) {
            throw new CorruptionException(file, -1, e.getMessage());
        }
    }

    /// Deletes the files that an earlier run left behind: partially defragmented or partially received databases,
    /// and received databases that no snapshot needs. The caller must hold the member's file locks, because the
    /// files could otherwise belong to a running member. It keeps the [#partialTransfers].
    ///
    /// @param index the index of the snapshot that the member starts from, which the backend already covers
    public void removeLeftovers(long index) throws IOException {
        var names = disk.list(dir);
        for (var name : names) {
            if (PartialTransfers.isPart(name)) {
                continue;
            }
            if (name.startsWith(DEFRAG_PREFIX)) {
                log.accept(Level.INFO, "found orphaned defragmentation file; deleting: " + name);
            } else if (name.matches(TEMP_PREFIX + "[0-9]+")) {
                log.accept(Level.INFO, "found orphaned database snapshot; deleting: " + name);
            } else if (!isDatabase(name) || (isAfterIndex(index, name) && hasSnapshot(name, names))) {
                continue;
            }
            disk.delete(dir.resolve(name));
        }
    }

    /// Returns whether a received database has a snapshot file. If a crash lost the commit index that was written
    /// with a snapshot, the snapshot becomes valid later, when the commit index passes it. Its database must still
    /// exist then.
    private static boolean hasSnapshot(String database, List<String> names) {
        var suffix = "-" + database.substring(0, 16) + SNAPSHOT_SUFFIX;
        return names.stream().anyMatch(name -> name.endsWith(suffix));
    }

    private static boolean isAfterIndex(long index, String database) {
        return Long.compareUnsigned(indexOf(database), index) > 0;
    }

    private static long indexOf(String database) {
        return Long.parseUnsignedLong(database, 0, 16, 16);
    }

    private static boolean isDatabase(String name) {
        return name.matches("[0-9a-f]{16}\\.snap\\.db");
    }

    /// Starts receiving the database for the snapshot at `index`. Its final path is [#database].
    ///
    /// @throws IOException if the disk is full or fails; no file is left behind
    public IncomingDatabase receive(long index) throws IOException {
        return IncomingDatabase.begin(disk, dir, database(index));
    }

    /// Returns the files of the transfers that can be resumed.
    public PartialTransfers partialTransfers() {
        return new PartialTransfers(disk, dir);
    }

    /// Deletes the oldest `.snap` files until at most `max` remain; 0 keeps all. [#deleteDatabases] deletes
    /// received databases.
    ///
    /// @param inUse the snapshot that the WAL continues from, or null. It is never deleted, because a crash may
    ///     have left newer files that the WAL has no record of.
    /// @return the names of the deleted files
    public List<String> purge(int max, @Nullable Path inUse) throws IOException {
        var purged = new ArrayList<String>();
        if (max > 0) {
            purgeOldest(SNAPSHOT_SUFFIX, max, inUse, purged);
        }
        return purged;
    }

    /// Deletes the received databases whose index matches the predicate.
    public void deleteDatabases(LongPredicate indexes) throws IOException {
        for (var name : disk.list(dir)) {
            if (isDatabase(name) && indexes.test(indexOf(name))) {
                disk.delete(dir.resolve(name));
            }
        }
    }

    /// Returns the path of a snapshot's file.
    public Path file(SnapshotMeta meta) {
        return dir.resolve("%016x-%016x".formatted(meta.term(), meta.index()) + SNAPSHOT_SUFFIX);
    }

    /// Returns the path at which the database received with the snapshot at `index` is kept until it is installed.
    public Path database(long index) {
        return dir.resolve("%016x".formatted(index) + DATABASE_SUFFIX);
    }

    private @Nullable Snapshot loadOrMarkBroken(String name) throws IOException {
        var path = dir.resolve(name);
        byte[] bytes = readAll(disk, path);
        try {
            return decode(bytes);
        } catch (MalformedException e) {
            if (EMPTY_SNAPSHOT_ERROR.equals(e.getMessage())) {
                log.accept(Level.ERROR, "unexpected empty snapshot");
            } else {
                var reason = e.getMessage().replaceFirst("^snap: ", "");
                log.accept(Level.ERROR, "corrupted snapshot file " + path + ": " + reason);
            }
        }
        disk.rename(path, dir.resolve(name + BROKEN_SUFFIX));
        return null;
    }

    private void purgeOldest(String suffix, int max, @Nullable Path current, List<String> purged) throws IOException {
        var names =
                disk.list(dir).stream().filter(name -> name.endsWith(suffix)).toList();
        for (var name : names.subList(0, Math.max(0, names.size() - max))) {
            if (!dir.resolve(name).equals(current)) {
                disk.delete(dir.resolve(name));
                purged.add(name);
            }
        }
    }

    private static Snapshot decode(byte[] bytes) throws MalformedException {
        var in = new ProtoReader("snapshot", bytes, 0, bytes.length);
        int crc = 0;
        byte[] data = new byte[0];
        while (in.next()) {
            switch (in.field()) {
                case 1 -> crc = (int) in.varint("Crc");
                case 2 -> data = in.bytes("Data");
                default -> in.skip();
            }
        }
        if (data.length == 0 || crc == 0) {
            throw new MalformedException(EMPTY_SNAPSHOT_ERROR);
        }
        if (crc(data) != crc) {
            throw new MalformedException("snap: crc mismatch");
        }
        return RaftCodec.decodeSnapshot(data);
    }

    private static byte[] readAll(Disk disk, Path path) throws IOException {
        try (var file = disk.open(path, OpenMode.READ)) {
            long size = file.size();
            if (size > Integer.MAX_VALUE - 8) {
                throw new CorruptionException(path, -1, "snap: file of " + size + " bytes");
            }
            var bytes = ByteBuffer.allocate((int) size);
            if (size > 0 && file.read(bytes, 0) != size) {
                throw new IOException("file became shorter while it was read: " + path);
            }
            return bytes.array();
        }
    }

    private static int crc(byte[] data) {
        var crc = new CRC32C();
        crc.update(data, 0, data.length);
        return (int) crc.getValue();
    }
}
