package dev.cetera.ctl.past;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.ReadTx;
import dev.cetera.ctl.backup.BackupException;
import dev.cetera.ctl.snapshot.KeyHistory;
import dev.cetera.ctl.snapshot.SnapshotFile;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.ForwardingDisk;
import dev.cetera.disk.LockKind;
import dev.cetera.disk.OpenMode;
import dev.cetera.golang.GoHumanize;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.RecordCheck;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.NonWritableChannelException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;

/// A snapshot or a copied backend, open for reading. It stays readable if its name is deleted or replaced. It holds no
/// lock, so that it never keeps a member from starting; a commit during a scan fails the scan instead. Confined to one
/// thread.
final class BackendFile implements Closeable {
    /// A scan maps the file anew after this many bytes, because the pages that it has read would stay resident.
    private static final long WINDOW_BYTES = 4 << 20;

    private static final int SECTOR_BYTES = 512;

    private final DiskFile file;
    private final Path path;

    /// Opens `file` under any name.
    private final Disk disk;

    private final long txid;
    private final long revision;
    private final long compactRevision;
    private final long sizeBytes;

    private BackendFile(Disk realDisk, DiskFile file, Path path) throws IOException {
        this.file = file;
        this.path = path;
        this.disk = new ForwardingDisk(realDisk) {
            @Override
            public DiskFile open(Path name, OpenMode mode) {
                return new ForwardingFile(file) {
                    @Override
                    public void close() {}
                };
            }
        };
        try (var tx = Bolt.view(disk, path)) {
            if (tx.bucket(Bucket.KEY.bytes()) == null) {
                throw new CorruptionException(path, -1, "not a backend of etcd: it has no bucket key");
            }
            this.txid = tx.txid();
            this.revision = KeyHistory.revision(tx);
            this.compactRevision = Math.max(0, KeyHistory.compactRevision(tx));
            this.sizeBytes = tx.size();
        }
    }

    /// Opens a file without verifying it.
    static BackendFile open(Disk disk, Path path) throws IOException {
        var file = disk.open(path, OpenMode.READ);
        try {
            return new BackendFile(disk, file, path);
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    /// Fails if a member has the file open, because it would reuse the pages that a scan reads.
    static void requireUnused(Disk disk, Path path) throws IOException {
        try (var probe = disk.open(path, OpenMode.READ)) {
            if (!SnapshotFile.hasHash(probe.size()) && isLocked(probe)) {
                throw new BackupException(
                        path + " is in use by a member; read a snapshot of it, from 'ceteractl snapshot save FILE'");
            }
        }
    }

    private static boolean isLocked(DiskFile probe) {
        try {
            return !probe.tryLock(LockKind.FLOCK);
        } catch (IOException | NonWritableChannelException _) {
            // NFS and some platforms lock only writable files. A scan still notices a member's commits.
            return false;
        }
    }

    /// Verifies a snapshot's hash, or else the pages of a backend and the checksums that Cetera stores in it.
    void verify(Meter meter) throws IOException {
        if (file.size() % SECTOR_BYTES != 0) {
            SnapshotFile.check(meter.watch(disk), path);
            return;
        }
        try (var backend = Snapshot.of(disk, path)) {
            var problems = backend.check();
            if (!problems.isEmpty()) {
                throw backend.corruptionError(problems.getFirst());
            }
            RecordCheck.verify(backend);
        }
    }

    Path path() {
        return path;
    }

    long revision() {
        return revision;
    }

    /// Returns 0 if the store was never compacted.
    long compactRevision() {
        return compactRevision;
    }

    long sizeBytes() {
        return sizeBytes;
    }

    /// Returns the IDs of the members that the file lists, in hexadecimal.
    Set<String> memberIds() throws IOException {
        var ids = new HashSet<String>();
        try (var tx = view()) {
            var members = tx.bucket(Bucket.MEMBERS.bytes());
            var cursor = members == null ? null : members.cursor();
            while (cursor != null && cursor.next()) {
                ids.add(new String(cursor.key(), UTF_8));
            }
        }
        return ids;
    }

    /// Passes the rows of the key bucket up to `maxRevision` to `rows`.
    void scan(long maxRevision, Meter meter, KeyHistory.RowVisitor rows) throws IOException {
        try (var progress = meter.begin(sizeBytes, GoHumanize::bytes)) {
            long shownBytes = 0;
            for (var next = new byte[1]; next.length > 0; ) {
                Meter.checkInterrupt();
                try (var tx = view()) {
                    var window = scanWindow(tx, next, maxRevision, rows);
                    long doneBytes = (long) (window.fraction * sizeBytes);
                    progress.add(doneBytes - shownBytes);
                    shownBytes = doneBytes;
                    next = window.next;
                }
            }
        }
        view().close();
    }

    /// Where a window has ended.
    ///
    /// @param next the key of the next row; empty at the end
    @SuppressWarnings("ArrayRecordComponent")
    private record WindowEnd(byte[] next, double fraction) {}

    private WindowEnd scanWindow(ReadTx tx, byte[] first, long maxRevision, KeyHistory.RowVisitor rows)
            throws IOException {
        var cursor = Objects.requireNonNull(tx.bucket(Bucket.KEY.bytes())).cursor();
        long bytes = 0;
        var previous = first;
        for (boolean more = cursor.seek(first); more; more = cursor.next()) {
            var key = cursor.key();
            if (!Revision.isKey(key) || Arrays.compareUnsigned(previous, key) > 0) {
                throw new CorruptionException(path, -1, "invalid revision in bucket key");
            }
            if (Revision.mainOf(key) > maxRevision) {
                break;
            }
            if (bytes >= WINDOW_BYTES) {
                return new WindowEnd(key, cursor.fraction());
            }
            var value = cursor.value();
            rows.accept(key, value);
            bytes += key.length + value.length;
            previous = key;
        }
        return new WindowEnd(new byte[0], 1);
    }

    private ReadTx view() throws IOException {
        var tx = Bolt.view(disk, path);
        if (tx.txid() != txid) {
            tx.close();
            throw new BackupException(path + " changed while it was read; read a copy or a snapshot");
        }
        return tx;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
