package dev.cetera.ctl.snapshot;

import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.bolt.BucketWriter;
import dev.cetera.bolt.WriteTx;
import dev.cetera.cluster.InitialCluster.Resolved;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Members;
import dev.cetera.disk.Disk;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.raftpb.RaftCodec;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.RecordCheck;
import dev.cetera.schema.Revision;
import dev.cetera.snap.Snapshots;
import dev.cetera.v2.V2FormatException;
import dev.cetera.v2.V2Store;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// Creates the data directory of a new cluster's member from a snapshot. The WAL starts with the configuration changes
/// that bootstrap the cluster, all committed and covered by a raft snapshot, so that any etcd release can start on it.
///
/// @param walDirectory may be outside the data directory
/// @param raisedRevision the new revision, which is marked as compacted; 0 to keep the revision and the history
public record Restore(
        Disk disk, Path snapDirectory, Path walDirectory, Resolved initialCluster, long memberId, long raisedRevision) {
    private static final long TERM = 1;

    /// Converts the backend, which must already be in place as `db`, for the new cluster and writes the WAL.
    public void run() throws IOException {
        resetBackend();
        writeWal();
    }

    /// Replaces the old cluster's membership and consistent index, which do not apply to the new cluster.
    private void resetBackend() throws IOException {
        // Opening an empty or zeroed file for writing would turn it into an empty database.
        try (var file = dev.cetera.schema.Snapshot.of(disk, snapDirectory.resolve("db"))) {
            // A file from a data directory has checksums, which the commit below drops.
            RecordCheck.verify(file);
        }
        try (var bolt = Bolt.open(disk, snapDirectory.resolve("db"), BoltOptions.DEFAULTS);
                var tx = bolt.write()) {
            resetCluster(tx, initialCluster.members(), initialCluster.members().size(), TERM);
            if (raisedRevision > 0) {
                bumpRevision(tx);
            }
            tx.commit();
        }
    }

    /// Sets a backend's members, consistent index and term to those of a new cluster.
    public static void resetCluster(WriteTx tx, List<Member> members, long index, long term) throws IOException {
        clear(bucket(tx, Bucket.MEMBERS));
        clear(bucket(tx, Bucket.MEMBERS_REMOVED));
        // From etcd 3.6 on, these rows are the membership.
        for (var member : members) {
            bucket(tx, Bucket.MEMBERS).put(utf8(MemberId.text(member.id())), utf8(member.json()));
        }
        var meta = bucket(tx, Bucket.META);
        meta.put(MetaKey.CONSISTENT_INDEX.bytes(), bigEndian(index));
        // These two keys mark a backend as etcd 3.5 or later, so they are not added to an older snapshot.
        if (meta.get(MetaKey.TERM.bytes()) != null) {
            meta.put(MetaKey.TERM.bytes(), bigEndian(term));
            meta.put(MetaKey.CONF_STATE.bytes(), utf8(confStateJson(members)));
        }
    }

    private static String confStateJson(List<Member> members) {
        return members.stream()
                .map(member -> Long.toUnsignedString(member.id()))
                .collect(Collectors.joining(",", "{\"voters\":[", "],\"auto_leave\":false}"));
    }

    /// Raises the revision as etcd does: a row without a key-value record holds the new revision, and the first
    /// start compacts to it.
    private void bumpRevision(WriteTx tx) throws IOException {
        var bumpedKey = Revision.putKey(raisedRevision, 0);
        bucket(tx, Bucket.KEY).put(bumpedKey, new byte[0]);
        bucket(tx, Bucket.META).put(MetaKey.SCHEDULED_COMPACTION.bytes(), bumpedKey);
    }

    private static byte[] bigEndian(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static BucketWriter bucket(WriteTx tx, Bucket name) throws IOException {
        var existing = tx.bucket(name.bytes());
        return existing == null ? tx.createBucket(name.bytes()) : existing;
    }

    private static void clear(BucketWriter bucket) throws IOException {
        var keys = new ArrayList<byte[]>();
        var cursor = bucket.cursor();
        for (boolean more = cursor.first(); more; more = cursor.next()) {
            keys.add(cursor.key());
        }
        for (var key : keys) {
            bucket.delete(key);
        }
    }

    private void writeWal() throws IOException {
        var v2Store = new V2Store();
        var members = new Members(v2Store);
        var entries = new ArrayList<Entry>();
        for (var change : initialCluster.confChanges()) {
            try {
                var _ = members.apply(change);
            } catch (V2FormatException e) {
                throw new IllegalStateException(e);
            }
            entries.add(new Entry(TERM, entries.size() + 1, EntryType.CONF_CHANGE, RaftCodec.encode(change)));
        }
        var ids = initialCluster.members().stream().map(member -> member.id()).toList();
        var commit = entries.size();

        try (var wal = Wal.create(disk, walDirectory, new Wal.Metadata(memberId, initialCluster.clusterId()))) {
            wal.append(new HardState(TERM, ids.getFirst(), commit), entries);
            wal.sync();
            var meta = new SnapshotMeta(commit, TERM, ConfState.of(List.copyOf(ids)));
            new Snapshots(disk, snapDirectory, (level, text) -> {}).save(new Snapshot(meta, v2Store.save()));
            wal.saveSnapshot(new Wal.SnapshotMark(commit, TERM), meta.conf());
            wal.sync();
        }
    }
}
