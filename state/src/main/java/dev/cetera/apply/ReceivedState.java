package dev.cetera.apply;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cetera.auth.AuthStore;
import dev.cetera.cluster.Members;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.lease.LeaseRow;
import dev.cetera.lease.Lessor;
import dev.cetera.mvcc.LoadedIndex;
import dev.cetera.mvcc.StoreLimits;
import dev.cetera.raft.Snapshot;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Replacement;
import dev.cetera.schema.Revision;
import dev.cetera.v2.V2FormatException;
import dev.cetera.v2.V2Store;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The state in a database received from another member. It is validated before the snapshot is accepted, and loaded
/// into memory when it replaces the local state.
public final class ReceivedState {
    private final LoadedIndex loadedIndex;
    private final List<LeaseRow> leases;
    private final List<byte[]> alarms;
    private final AuthStore.Loaded accounts;

    private ReceivedState(
            LoadedIndex loadedIndex, List<LeaseRow> leases, List<byte[]> alarms, AuthStore.Loaded accounts) {
        this.loadedIndex = loadedIndex;
        this.leases = leases;
        this.alarms = alarms;
        this.accounts = accounts;
    }

    static ReceivedState read(Replacement database, StoreLimits limits) throws IOException {
        try (var file = database.snapshot()) {
            return new ReceivedState(
                    LoadedIndex.of(file, database.path(), limits),
                    leases(file),
                    keys(file, Bucket.ALARM),
                    AuthStore.read(AuthRows.of(file)));
        } catch (InvalidProtocolBufferException damaged) {
            throw unreadable(database.path(), damaged);
        }
    }

    LoadedIndex contents() {
        return loadedIndex;
    }

    List<LeaseRow> leases() {
        return leases;
    }

    List<byte[]> alarms() {
        return alarms;
    }

    AuthStore.Loaded accounts() {
        return accounts;
    }

    /// Returns the v2 store for an installed snapshot. From cluster version 3.6 on, it is built from the member
    /// buckets, because etcd ignores the one in the snapshot message.
    static byte[] v2Store(Backend installed, Snapshot snapshot) throws IOException {
        try (var file = installed.snapshot()) {
            return v2Store(file, snapshot);
        }
    }

    private static byte[] v2Store(dev.cetera.schema.Snapshot file, Snapshot snapshot) throws IOException {
        var stored = new StoredCluster(file);
        return stored.isAuthoritative()
                        && file.consistentIndex() == snapshot.meta().index()
                ? Members.toV2Store(stored.membership())
                : snapshot.data();
    }

    /// Validates a received database and its raft snapshot in full. A member cannot roll back once it has accepted
    /// them, so everything that would fail later must be detected here. May take seconds.
    ///
    /// @param path the database file, which must not be open for writing
    /// @param snapshot the raft snapshot received with the database
    /// @throws IOException if this member could not continue from that state; the message gives the reason
    public static void check(Disk disk, Path path, Snapshot snapshot) throws IOException {
        try (var file = dev.cetera.schema.Snapshot.of(disk, path)) {
            var findings = file.check();
            if (!findings.isEmpty()) {
                throw new CorruptionException(
                        path, -1, findings.size() + " errors in the database; first error: " + findings.getFirst());
            }
            checkBuckets(file, path);
            long index = snapshot.meta().index();
            if (Long.compareUnsigned(file.consistentIndex(), index) < 0) {
                throw new IOException("the database's consistent index is " + file.consistentIndex()
                        + ", below the snapshot index " + index);
            }
            try {
                var legacy = new V2Store();
                legacy.recover(v2Store(file, snapshot));
                new Members(legacy).load();
                var _ = new StoredCluster(file).downgradeTarget();
            } catch (V2FormatException damaged) {
                throw new IOException("cannot read the snapshot's v2 store: " + damaged.getMessage(), damaged);
            }
        }
    }

    private static void checkBuckets(dev.cetera.schema.Snapshot file, Path path) throws IOException {
        for (var bucket : Bucket.values()) {
            // Missing buckets are created later, but a database without `meta` or `key` is invalid.
            if (!file.has(bucket) && (bucket == Bucket.META || bucket == Bucket.KEY)) {
                throw new CorruptionException(path, -1, "the database has no bucket " + bucket);
            }
        }
        for (var mark : List.of(MetaKey.SCHEDULED_COMPACTION, MetaKey.FINISHED_COMPACTION)) {
            file.compaction(mark);
        }
        var cursor = file.cursor(Bucket.KEY);
        for (var more = cursor.first(); more; more = cursor.next()) {
            if (!Revision.isKey(cursor.key()) || !KeyValue.of(cursor.value()).isSound()) {
                throw new CorruptionException(path, -1, "invalid key-value record in bucket key");
            }
        }
        try {
            new Lessor(0).restore(leases(file));
            Alarms.restore(keys(file, Bucket.ALARM));
            var _ = AuthStore.read(AuthRows.of(file));
        } catch (InvalidProtocolBufferException damaged) {
            throw unreadable(path, damaged);
        }
    }

    /// Returns the exception for a database with an undecodable record.
    static CorruptionException unreadable(Path path, InvalidProtocolBufferException damaged) {
        return new CorruptionException(path, -1, "cannot decode a lease, alarm, user or role: " + damaged.getMessage());
    }

    private static List<LeaseRow> leases(dev.cetera.schema.Snapshot file) throws IOException {
        var rows = new ArrayList<LeaseRow>();
        if (file.has(Bucket.LEASE)) {
            var cursor = file.cursor(Bucket.LEASE);
            for (var more = cursor.first(); more; more = cursor.next()) {
                rows.add(new LeaseRow(cursor.key(), cursor.value()));
            }
        }
        return rows;
    }

    private static List<byte[]> keys(dev.cetera.schema.Snapshot file, Bucket bucket) throws IOException {
        var keys = new ArrayList<byte[]>();
        if (file.has(bucket)) {
            var cursor = file.cursor(bucket);
            for (var more = cursor.first(); more; more = cursor.next()) {
                keys.add(cursor.key());
            }
        }
        return keys;
    }
}
