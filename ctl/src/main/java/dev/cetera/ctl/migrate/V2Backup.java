package dev.cetera.ctl.migrate;

import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.MembershipChange;
import dev.cetera.ctl.snapshot.Restore;
import dev.cetera.disk.Disk;
import dev.cetera.entry.EntryPayload;
import dev.cetera.raft.ConfChange;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.schema.RecordCheck;
import dev.cetera.snap.Snapshots;
import dev.cetera.v2.V2FormatException;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Feature;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/// Copies a member's v2 store, and optionally its backend, into the files of a new cluster of one.
///
/// The whole log is applied first, and the result is saved as a raft snapshot. etcdctl instead drops the membership
/// entries from the log, which shifts the store's indexes: conditional writes then fail on replay, and in-order keys
/// are renamed. Entries beyond the recorded commit index are included, because that index is written late and they may
/// have been acknowledged.
///
/// The source is only read. Immutable.
public record V2Backup(Disk disk, Path snapDirectory, Path walDirectory) {
    /// The peer URL that `--force-new-cluster` assigns to a member restored from an etcdctl backup.
    private static final String PEER_URL = "http://localhost:2380";

    /// Writes the v2 store and an empty backend. The source member may be running.
    public void write(Path targetSnap, Path targetWal) throws IOException {
        write(MemberLog.read(disk, snapDirectory, walDirectory), Long.MAX_VALUE, targetSnap, targetWal);
    }

    /// Writes the v2 store and the v3 data. The caller must hold the lock of the source's backend.
    public void writeWithV3(Path targetSnap, Path targetWal) throws IOException {
        var log = MemberLog.read(disk, snapDirectory, walDirectory);
        var copy = Files.copy(snapDirectory.resolve("db"), targetSnap.resolve("db"));
        long consistentIndex;
        try (var backend = dev.cetera.schema.Snapshot.of(disk, copy)) {
            // Resetting the cluster drops the checksums.
            RecordCheck.verify(backend);
            consistentIndex = backend.consistentIndex();
        }
        if (log.snapshot() != null && consistentIndex < log.snapshot().meta().index()) {
            throw new IOException("the backend is older than the latest snapshot; start and stop the member first");
        }
        write(log, consistentIndex, targetSnap, targetWal);
    }

    /// Writes the new member's backend, snapshot and WAL.
    ///
    /// @param consistentIndex v3 entries after this index are carried over into the new WAL
    private void write(MemberLog log, long consistentIndex, Path targetSnap, Path targetWal) throws IOException {
        var store = new V2Store();
        var members = new Members(store);
        var random = new SecureRandom();
        var member = Member.of(random.nextLong(1, Long.MAX_VALUE), List.of(PEER_URL), "");
        var pendingV3Entries = new ArrayList<byte[]>();
        Wal.SnapshotMark end;
        try {
            end = replay(log, store, members, consistentIndex, pendingV3Entries);
            if (Feature.BACKEND_MEMBERSHIP.in(members.current().version())) {
                throw new IOException("this cluster version has no v2 store; use 'snapshot save'");
            }
            for (long id : members.current().ids()) {
                applyConfChange(members, Members.remove(0, id));
            }
            applyConfChange(members, Members.add(0, member));
        } catch (V2FormatException | MalformedException e) {
            throw new IOException(e.getMessage(), e);
        }
        try (var bolt = Bolt.open(disk, targetSnap.resolve("db"), BoltOptions.DEFAULTS);
                var tx = bolt.write()) {
            Restore.resetCluster(tx, List.of(member), end.index(), end.term());
            tx.commit();
        }
        var meta = new SnapshotMeta(end.index(), end.term(), members.current().confState());
        new Snapshots(disk, targetSnap, (_, _) -> {}).save(new Snapshot(meta, store.save()));
        var entries = new ArrayList<Entry>();
        for (var data : pendingV3Entries) {
            entries.add(new Entry(end.term(), end.index() + entries.size() + 1, EntryType.NORMAL, data));
        }
        try (var wal = Wal.create(disk, targetWal, new Wal.Metadata(member.id(), random.nextLong(1, Long.MAX_VALUE)))) {
            wal.resetToSnapshot(end, meta.conf(), new HardState(end.term(), 0, end.index()));
            wal.append(new HardState(end.term(), 0, end.index() + entries.size()), entries);
        }
    }

    /// Applies the log to the store, collects the v3 entries after `consistentIndex`, and returns where the log ends.
    private static Wal.SnapshotMark replay(
            MemberLog log, V2Store store, Members members, long consistentIndex, List<byte[]> pendingV3Entries)
            throws IOException, V2FormatException, MalformedException {
        var end = Wal.SnapshotMark.NONE;
        if (log.snapshot() != null) {
            store.recover(log.snapshot().data());
            members.load();
            end = new Wal.SnapshotMark(
                    log.snapshot().meta().index(), log.snapshot().meta().term());
        }
        long unixNanos = ChronoUnit.NANOS.between(Instant.EPOCH, Instant.now());
        for (var entry : log.replay().entries()) {
            if (entry.term() < end.term()) {
                break; // a snapshot from the leader has superseded these entries
            }
            end = new Wal.SnapshotMark(entry.index(), entry.term());
            if (V2StoreLoader.apply(entry, store, members, unixNanos)
                    && EntryPayload.decode(entry.data()) instanceof EntryPayload.V3(var request)) {
                if (Members.isMembershipRequest(request)) {
                    var _ = members.apply(request);
                } else if (entry.index() > consistentIndex) {
                    pendingV3Entries.add(entry.data());
                }
            }
        }
        if (end.index() == 0) {
            throw new IOException("the member has no data yet");
        }
        return end;
    }

    private static void applyConfChange(Members members, ConfChange change) throws IOException, V2FormatException {
        if (members.apply(change) instanceof MembershipChange.Refused rejection) {
            throw new IOException("cannot replace the members: " + rejection);
        }
    }
}
