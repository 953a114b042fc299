package dev.cetera.apply;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cetera.auth.AuthStore;
import dev.cetera.cluster.Members;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.index.load.LoadedIndex;
import dev.cetera.lease.Lessor;
import dev.cetera.mvcc.Store;
import dev.cetera.raft.Snapshot;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.RecordCheck;
import dev.cetera.schema.Replacement;
import dev.cetera.schema.Revision;
import dev.cetera.v2.V2FormatException;
import dev.cetera.v2.V2Store;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.DoubleConsumer;

/// The state in a database received from another member. It is validated before the snapshot is accepted, and loaded
/// into memory when it replaces the local state.
public final class ReceivedState {
    /// The estimated share of a validation that checks the pages, before the records.
    private static final double PAGE_CHECK_FRACTION = 0.4;

    private static final long PROGRESS_INTERVAL_BYTES = 16 << 20;

    private final LoadedIndex loadedIndex;
    private final List<byte[]> alarms;
    private final AuthStore.LoadedState auth;

    private ReceivedState(LoadedIndex loadedIndex, List<byte[]> alarms, AuthStore.LoadedState auth) {
        this.loadedIndex = loadedIndex;
        this.alarms = alarms;
        this.auth = auth;
    }

    static ReceivedState read(Replacement database, Store store) throws IOException {
        try (var dbSnapshot = database.snapshot()) {
            Lessor.check(leases(dbSnapshot));
            var alarms = keys(dbSnapshot, Bucket.ALARM);
            var auth = AuthStore.read(AuthRows.of(dbSnapshot));
            return new ReceivedState(store.index(dbSnapshot), alarms, auth);
        } catch (InvalidProtocolBufferException e) {
            throw decodeError(database.path(), e);
        }
    }

    LoadedIndex loadedIndex() {
        return loadedIndex;
    }

    List<byte[]> alarms() {
        return alarms;
    }

    AuthStore.LoadedState auth() {
        return auth;
    }

    /// Returns the v2 store for an installed snapshot. From cluster version 3.6 on, it is built from the member
    /// buckets, because etcd ignores the one in the snapshot message.
    static byte[] v2Store(Backend backend, Snapshot snapshot) throws IOException {
        try (var dbSnapshot = backend.snapshot()) {
            return v2Store(dbSnapshot, snapshot);
        }
    }

    private static byte[] v2Store(dev.cetera.schema.Snapshot dbSnapshot, Snapshot snapshot) throws IOException {
        var storedCluster = new StoredCluster(dbSnapshot);
        return storedCluster.isAuthoritative()
                        && dbSnapshot.consistentIndex() == snapshot.meta().index()
                ? Members.toV2Store(storedCluster.membership())
                : snapshot.data();
    }

    /// Validates a received database and its raft snapshot in full. A member cannot roll back once it has accepted
    /// them, so everything that would fail later must be detected here. May take seconds.
    ///
    /// @param path the database file, which must not be open for writing
    /// @param snapshot the raft snapshot received with the database
    /// @param progress receives the finished fraction
    /// @throws IOException if this member could not continue from that state; the message gives the reason
    public static void check(Disk disk, Path path, Snapshot snapshot, DoubleConsumer progress) throws IOException {
        progress.accept(0);
        try (var dbSnapshot = dev.cetera.schema.Snapshot.of(disk, path)) {
            var errors = dbSnapshot.check();
            if (!errors.isEmpty()) {
                throw new CorruptionException(
                        path, -1, errors.size() + " errors in the database; first error: " + errors.getFirst());
            }
            checkBuckets(dbSnapshot, path);
            checkRecords(
                    dbSnapshot,
                    fraction -> progress.accept(PAGE_CHECK_FRACTION + (1 - PAGE_CHECK_FRACTION) * fraction));
            long index = snapshot.meta().index();
            if (Long.compareUnsigned(dbSnapshot.consistentIndex(), index) < 0) {
                throw new IOException("the database's consistent index is " + dbSnapshot.consistentIndex()
                        + ", below the snapshot index " + index);
            }
            try {
                var v2Store = new V2Store();
                v2Store.recover(v2Store(dbSnapshot, snapshot));
                new Members(v2Store).load();
                var _ = new StoredCluster(dbSnapshot).downgradeTarget();
            } catch (V2FormatException e) {
                throw new IOException("cannot read the snapshot's v2 store: " + e.getMessage(), e);
            }
        }
    }

    private static void checkBuckets(dev.cetera.schema.Snapshot dbSnapshot, Path path) throws IOException {
        for (var bucket : Bucket.values()) {
            // Missing buckets are created later, but a database without `meta` or `key` is invalid.
            if (!dbSnapshot.has(bucket) && (bucket == Bucket.META || bucket == Bucket.KEY)) {
                throw new CorruptionException(path, -1, "the database has no bucket " + bucket);
            }
        }
        for (var metaKey : List.of(MetaKey.SCHEDULED_COMPACTION, MetaKey.FINISHED_COMPACTION)) {
            dbSnapshot.compactRevision(metaKey);
        }
        try {
            Lessor.check(leases(dbSnapshot));
            Alarms.restore(keys(dbSnapshot, Bucket.ALARM));
            var _ = AuthStore.read(AuthRows.of(dbSnapshot));
        } catch (InvalidProtocolBufferException e) {
            throw decodeError(path, e);
        }
    }

    /// Compares the records with the sender's checksums. Those cover only well-formed records, so the records are
    /// decoded only if there are none.
    private static void checkRecords(dev.cetera.schema.Snapshot dbSnapshot, DoubleConsumer progress)
            throws IOException {
        var annotation = dbSnapshot.annotation();
        double size = (double) dbSnapshot.size();
        if (annotation != null && annotation.hasRecordSums()) {
            var check = new RecordCheck(dbSnapshot);
            for (long bytes = PROGRESS_INTERVAL_BYTES; bytes < dbSnapshot.size(); bytes += PROGRESS_INTERVAL_BYTES) {
                check.scanTo(bytes);
                progress.accept(bytes / size);
            }
            check.finish();
            return;
        }
        var cursor = dbSnapshot.cursor(Bucket.KEY);
        for (long bytes = 0, reportedBytes = 0; cursor.next(); ) {
            var record = cursor.value();
            if (!Revision.isKey(cursor.key()) || !KeyValue.of(record).isWellFormed()) {
                throw dbSnapshot.corruptionError("invalid key-value record in bucket key");
            }
            bytes += record.length;
            if (bytes - reportedBytes >= PROGRESS_INTERVAL_BYTES) {
                reportedBytes = bytes;
                progress.accept(bytes / size);
            }
        }
    }

    /// Returns the exception for a database with an undecodable record.
    static CorruptionException decodeError(Path path, InvalidProtocolBufferException cause) {
        return new CorruptionException(path, -1, "cannot decode a lease, alarm, user or role: " + cause.getMessage());
    }

    private static Lessor.Rows leases(dev.cetera.schema.Snapshot dbSnapshot) {
        return visitor -> {
            if (dbSnapshot.has(Bucket.LEASE)) {
                var cursor = dbSnapshot.cursor(Bucket.LEASE);
                for (var hasNext = cursor.first(); hasNext; hasNext = cursor.next()) {
                    visitor.accept(cursor.key(), cursor.value());
                }
            }
        };
    }

    private static List<byte[]> keys(dev.cetera.schema.Snapshot dbSnapshot, Bucket bucket) throws IOException {
        var keys = new ArrayList<byte[]>();
        if (dbSnapshot.has(bucket)) {
            var cursor = dbSnapshot.cursor(bucket);
            for (var hasNext = cursor.first(); hasNext; hasNext = cursor.next()) {
                keys.add(cursor.key());
            }
        }
        return keys;
    }
}
