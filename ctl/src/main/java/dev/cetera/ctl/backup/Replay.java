package dev.cetera.ctl.backup;

import dev.cetera.api.leasepb.Lease;
import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.ctl.backup.store.FileStreams;
import dev.cetera.ctl.backup.store.WrongIdentityException;
import dev.cetera.ctl.snapshot.ScratchTable;
import dev.cetera.ctl.snapshot.SnapshotFile;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.OpenMode;
import dev.cetera.lease.LeaseRow;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/// Builds the backend of a [RestorePoint]: a copy of a snapshot, with the logged changes and the leases that their keys
/// need. The same files give the same contents, so members can be restored separately. Confined to one thread.
public final class Replay {
    /// A lease's TTL is looked up after its first put was received, so its record can follow the restored revision.
    private static final long LEASE_LOOKAHEAD_MILLIS = 60_000;

    /// The options of a restore.
    ///
    /// @param keepHistory whether to keep superseded rows; otherwise the backend is compacted at its revision
    /// @param unknownTtlSeconds the TTL for leases whose TTL was not recorded
    public record Options(boolean keepHistory, long unknownTtlSeconds) {}

    /// The result of a restore.
    ///
    /// @param addedLeases the number of leases granted after the snapshot
    /// @param unknownTtls the number of added leases whose TTL was not recorded
    /// @param fingerprint differs between restores that produce different contents
    public record Result(
            BaseSnapshot base, long keys, long addedLeases, long unknownTtls, int alarmsCleared, String fingerprint) {}

    private final Disk disk;
    private final RestorePoint point;
    private final BaseSnapshot base;
    private final Options options;
    private final CRC32C contentChecksum = new CRC32C();
    private long keys;
    private long addedLeases;
    private long unknownTtls;
    private int alarmsCleared;

    private Replay(Disk disk, RestorePoint point, BaseSnapshot base, Options options) {
        this.disk = disk;
        this.point = point;
        this.base = base;
        this.options = options;
    }

    /// Writes the backend to `file`, which must not exist. The caller must delete the file after an exception.
    ///
    /// @param warnings receives a message for each damaged snapshot that is skipped in favor of an older one
    /// @throws BackupException if damage prevents restoring the revision
    public static Result writeBackend(
            Disk disk, RestorePoint point, Path file, Options options, Consumer<String> warnings) throws IOException {
        var base = intactBase(disk, point, warnings);
        try (var snapshot = disk.open(base.path(), OpenMode.READ)) {
            SnapshotFile.copy(FileStreams.input(snapshot, 0, snapshot.size()), file, SnapshotFile.Checks.HASH, _ -> {});
        } catch (SnapshotFile.MissingHashException | SnapshotFile.WrongHashException e) {
            throw new CorruptionException(file, -1, "the copy of " + base.path() + " is damaged: " + e.getMessage());
        }
        return new Replay(disk, point, base, options).apply(file);
    }

    /// Returns the first of a point's snapshots that is intact.
    ///
    /// @param warnings receives a message for each damaged snapshot that is skipped
    public static BaseSnapshot intactBase(Disk disk, RestorePoint point, Consumer<String> warnings) throws IOException {
        // A damaged age header looks like a wrong key, so the key is only blamed if it opens no snapshot.
        var identityErrors = new ArrayList<WrongIdentityException>();
        for (var base : point.bases()) {
            try {
                base.check(disk);
                identityErrors.forEach(error -> warnings.accept(String.valueOf(error.getMessage())));
                return base;
            } catch (CorruptionException e) {
                warnings.accept(String.valueOf(e.getMessage()));
            } catch (WrongIdentityException e) {
                identityErrors.add(e);
            }
        }
        if (!identityErrors.isEmpty()) {
            throw identityErrors.getFirst();
        }
        throw new BackupException(
                "chain " + point.chain().number() + " has no intact snapshot up to revision " + point.revision());
    }

    private Result apply(Path file) throws IOException {
        var scratch = Objects.requireNonNull(file.toAbsolutePath().getParent());
        try (var history = new History(disk, point.chain(), base, scratch);
                var ttls = new ScratchTable(scratch);
                var bolt = Bolt.open(disk, file, BoltOptions.DEFAULTS);
                var backend = new BatchWriter(bolt)) {
            history.advanceTo(base.revision());
            readLog(history, ttls);
            clearLeaseCheckpoints(backend);
            clearAlarms(backend);
            history.scan(point.revision(), row -> apply(row, history.isLive(row), ttls, backend));
            if (!options.keepHistory) {
                var revision = Revision.putKey(point.revision(), 0);
                backend.put(Bucket.META, MetaKey.SCHEDULED_COMPACTION.bytes(), revision);
                backend.put(Bucket.META, MetaKey.FINISHED_COMPACTION.bytes(), revision);
            }
            backend.commit();
        }
        var fingerprint = base.path().getFileName() + "/" + point.revision() + "/" + contentChecksum.getValue();
        return new Result(base, keys, addedLeases, unknownTtls, alarmsCleared, fingerprint);
    }

    private void apply(History.Row row, boolean live, ScratchTable ttls, BatchWriter backend) throws IOException {
        boolean keep = live || options.keepHistory;
        boolean isFromLog = row.revision() > base.revision();
        if (keep && isFromLog) {
            backend.put(Bucket.KEY, row.revisionKey(), row.value());
        } else if (!keep && !isFromLog) {
            backend.delete(Bucket.KEY, row.revisionKey());
        }
        // An empty row is not a key. It only records the revision of an earlier restore.
        if (!live || row.value().length == 0) {
            return;
        }
        keys++;
        contentChecksum.update(row.value());
        long lease = KeyValue.of(row.value()).lease();
        if (lease != 0 && !backend.contains(Bucket.LEASE, LeaseRow.key(lease))) {
            addLease(lease, ttls.get(LeaseRow.key(lease)), backend);
        }
    }

    private void addLease(long id, long recordedTtl, BatchWriter backend) throws IOException {
        var lease = Lease.newBuilder()
                .setID(id)
                .setTTL(recordedTtl > 0 ? recordedTtl : options.unknownTtlSeconds)
                .build()
                .toByteArray();
        backend.put(Bucket.LEASE, LeaseRow.key(id), lease);
        contentChecksum.update(lease);
        addedLeases++;
        unknownTtls += recordedTtl > 0 ? 0 : 1;
    }

    /// Clears the snapshot's lease checkpoints, which would shorten leases that were renewed later.
    private void clearLeaseCheckpoints(BatchWriter backend) throws IOException {
        try (var tx = Bolt.view(disk, base.path())) {
            var leases = tx.bucket(Bucket.LEASE.bytes());
            if (leases == null) {
                return;
            }
            var cursor = leases.cursor();
            for (boolean more = cursor.first(); more; more = cursor.next()) {
                var lease = Lease.parseFrom(cursor.value());
                if (lease.getRemainingTTL() != 0) {
                    var cleared = lease.toBuilder().clearRemainingTTL().build();
                    backend.put(Bucket.LEASE, cursor.key(), cleared.toByteArray());
                }
            }
        }
    }

    /// Clears the snapshot's alarms. They name members of the old cluster, and would block the new one's writes.
    private void clearAlarms(BatchWriter backend) throws IOException {
        try (var tx = Bolt.view(disk, base.path())) {
            var alarms = tx.bucket(Bucket.ALARM.bytes());
            if (alarms == null) {
                return;
            }
            var cursor = alarms.cursor();
            for (boolean more = cursor.first(); more; more = cursor.next()) {
                backend.delete(Bucket.ALARM, cursor.key());
                alarmsCleared++;
            }
        }
    }

    /// Finds the live rows and the leases' TTLs in one pass, because most of a pass's time goes to decompression.
    private void readLog(History history, ScratchTable ttls) throws IOException {
        var visitor = new LogVisitor() {
            long lastMillis = base.time().toEpochMilli();
            boolean isPastRestorePoint;

            @Override
            public void change(long revision, int sub, boolean delete, byte[] row) throws IOException {
                if (revision <= point.revision()) {
                    history.advanceBy(revision, sub, delete, row);
                }
            }

            @Override
            public boolean endOfRevision(long revision, long receivedMillis, long completeMillis) {
                isPastRestorePoint = revision > point.revision();
                if (!isPastRestorePoint) {
                    lastMillis = receivedMillis;
                }
                return receivedMillis - lastMillis <= LEASE_LOOKAHEAD_MILLIS;
            }

            @Override
            public void lease(long id, long ttlSeconds) throws IOException {
                var key = LeaseRow.key(id);
                if (ttlSeconds > 0 && !(isPastRestorePoint && ttls.get(key) != 0)) {
                    ttls.put(key, ttlSeconds);
                }
            }
        };
        try {
            point.chain().read(disk, base.revision(), visitor);
        } catch (DamagedLogException e) {
            if (e.lastGoodRevision() < point.revision()) {
                throw e;
            }
        }
    }
}
