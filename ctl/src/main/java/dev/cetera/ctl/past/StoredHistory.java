package dev.cetera.ctl.past;

import com.google.protobuf.ByteString;
import dev.cetera.ctl.backup.BackupException;
import dev.cetera.ctl.backup.Chain;
import dev.cetera.ctl.backup.Replay;
import dev.cetera.ctl.backup.RestorePoint;
import dev.cetera.ctl.print.RangeEnds;
import dev.cetera.ctl.snapshot.BackendCheck;
import dev.cetera.ctl.snapshot.KeyHistory;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Revision;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The changes that a verified file, and for a continuous backup the log after it, hold up to a revision. Each read
/// streams them from the files, and writes only to temporary files. Confined to one thread.
public final class StoredHistory implements Closeable {
    private static final byte[] DELETED = {};

    /// Receives changes in revision order.
    public interface ChangeVisitor {
        /// Receives a change.
        ///
        /// @param record for a deletion, only its key is set
        void accept(long revision, boolean isDeletion, KeyValue record) throws IOException;
    }

    /// Receives keys in their order.
    public interface KeyVisitor {
        void accept(dev.cetera.api.mvccpb.KeyValue keyValue) throws IOException;
    }

    private final Disk disk;
    private final BackendFile file;

    /// The chain whose log follows the file; null if there is only the file.
    private final @Nullable Chain chain;

    private final long revision;
    private final Meter meter;

    private StoredHistory(Disk disk, BackendFile file, @Nullable Chain chain, long revision, Meter meter) {
        this.disk = disk;
        this.file = file;
        this.chain = chain;
        this.revision = revision;
        this.meter = meter;
    }

    /// Opens a snapshot or a copied backend.
    ///
    /// @param revision 0 for its newest
    /// @throws BackupException if the file lacks the revision, or is in use
    /// @throws CorruptionException if it is damaged
    public static StoredHistory ofFile(Disk disk, Path path, long revision, Meter meter) throws IOException {
        BackendCheck.require(disk, path, path.toString());
        BackendFile.requireUnused(disk, path);
        var file = BackendFile.open(disk, path);
        try {
            file.verify(meter);
            if (revision > file.revision() || (revision > 0 && revision < file.compactRevision())) {
                throw new BackupException("revision " + revision
                        + (revision > file.revision() ? " is in the future of " : " is compacted in ") + path
                        + ", which has revisions " + Math.max(1, file.compactRevision()) + " to " + file.revision());
            }
            return new StoredHistory(disk, file, null, revision == 0 ? file.revision() : revision, meter);
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    /// Opens a point of a continuous backup, on the first of its snapshots that is intact.
    ///
    /// @param warnings receives a message for each damaged snapshot that is skipped
    public static StoredHistory ofBackup(Disk disk, RestorePoint point, Meter meter, Consumer<String> warnings)
            throws IOException {
        var base = Replay.intactBase(meter.watch(disk), point, warnings);
        return new StoredHistory(disk, BackendFile.open(disk, base.path()), point.chain(), point.revision(), meter);
    }

    public long revision() {
        return revision;
    }

    /// Returns the revision before which changes are lost, or 0 if none are.
    public long compactRevision() {
        return file.compactRevision();
    }

    /// Returns the size of the file's pages, free ones included.
    public long fileBytes() {
        return file.sizeBytes();
    }

    /// Returns whether the file can be of a cluster with these members and this revision. It holds no cluster ID, but
    /// it shares a member with its own cluster, and is not ahead of it.
    public boolean canBeOf(List<Long> memberIds, long clusterRevision) throws IOException {
        return file.revision() <= clusterRevision
                && memberIds.stream().map(Long::toHexString).anyMatch(file.memberIds()::contains);
    }

    public void forEachChange(ChangeVisitor changes) throws IOException {
        KeyHistory.RowVisitor rows = (revisionKey, value) -> {
            var record = KeyValue.of(value);
            if (!record.isWellFormed()) {
                throw new CorruptionException(file.path(), -1, "invalid key-value record in bucket key");
            }
            // An empty row is not a key. It only records the revision of an earlier restore.
            if (value.length > 0) {
                changes.accept(Revision.mainOf(revisionKey), Revision.isTombstone(revisionKey), record);
            }
        };
        file.scan(revision, meter, rows);
        if (chain != null && revision > file.revision()) {
            try (var progress = meter.begin(revision - file.revision(), count -> count + " revisions")) {
                chain.readRows(disk, file.revision(), revision, (revisionKey, value) -> {
                    Meter.checkInterrupt();
                    progress.add(Revision.subOf(revisionKey) == 0 ? 1 : 0);
                    rows.accept(revisionKey, value);
                });
            }
        }
    }

    /// Passes the keys of a range that exist at the revision to `keys`. It reads the whole source before the first, so
    /// damage never cuts the result short.
    ///
    /// @param end as in a range request: exclusive, empty for the one key `from`, or a zero byte for no end
    /// @param scratch a directory for a temporary file, of the size of the range with its history
    public void forEachKey(ByteString from, ByteString end, Path scratch, KeyVisitor keys) throws IOException {
        var first = from.toByteArray();
        var limit = end.isEmpty() ? Arrays.copyOf(first, first.length + 1) : end.toByteArray();
        boolean isUnbounded = end.equals(RangeEnds.NO_END);
        try (var sorter = new KeySorter(scratch)) {
            forEachChange((_, isDeletion, record) -> {
                var key = record.key();
                if (Arrays.compareUnsigned(key, first) >= 0
                        && (isUnbounded || Arrays.compareUnsigned(key, limit) < 0)) {
                    sorter.add(key, isDeletion ? DELETED : record.encoded());
                }
            });
            var newest = new NewestVersions(keys);
            sorter.forEach(newest);
            newest.flush();
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    /// Passes on the last record of each key, unless it is a deletion.
    private static final class NewestVersions implements KeySorter.Visitor {
        private final KeyVisitor keys;
        private byte[] lastKey = {};
        private byte[] lastRecord = DELETED;

        NewestVersions(KeyVisitor keys) {
            this.keys = keys;
        }

        @Override
        public void accept(byte[] key, byte[] record) throws IOException {
            if (!Arrays.equals(key, lastKey)) {
                flush();
            }
            lastKey = key;
            lastRecord = record;
        }

        void flush() throws IOException {
            if (lastRecord.length > 0) {
                keys.accept(dev.cetera.api.mvccpb.KeyValue.parseFrom(lastRecord));
            }
        }
    }
}
