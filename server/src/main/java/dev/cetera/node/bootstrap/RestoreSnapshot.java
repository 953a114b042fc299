package dev.cetera.node.bootstrap;

import dev.cetera.cluster.Members;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.logs.Log;
import dev.cetera.node.StartException;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.RaftCodec;
import dev.cetera.snap.Snapshots;
import dev.cetera.v2.V2FormatException;
import dev.cetera.v2.V2Store;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Recreates the snapshot file of a restore, if that is damaged or missing. Stateless.
///
/// Restored keys exist only in the backend, not in any entry. Without the snapshot, raft would send new members the log
/// from its first entry instead of the backend, and they would silently lack these keys.
final class RestoreSnapshot {
    /// The term of the entries and the snapshot that a restore writes. Every leader has a higher one.
    private static final long TERM = 1;

    private static final Log LOG = Log.of("etcdserver");

    private RestoreSnapshot() {}

    /// Saves and returns the snapshot, or returns null if the member was not restored.
    ///
    /// @throws StartException if the backend is lost too
    static @Nullable Snapshot recreate(Disk disk, MemberConfig config, Snapshots snapshots) throws IOException {
        var mark = findMark(disk, config);
        if (mark == null) {
            return null;
        }
        if (!disk.exists(config.backendFile())) {
            throw StartException.damaged(
                    "this member was restored from a backup, and its keys are lost: found neither "
                            + config.backendFile() + " nor the snapshot that the WAL in " + config.effectiveWalDir()
                            + " begins with; remove the member from its cluster and add it again, or restore the cluster again");
        }
        var entries = firstEntries(disk, config);
        if (entries.size() < mark.index()) {
            return null; // the start reports that the WAL lacks entries
        }
        var v2Store = new V2Store();
        var members = new Members(v2Store);
        try {
            for (var entry : entries.subList(0, (int) mark.index())) {
                var _ = members.apply(RaftCodec.decodeConfChange(entry.data()));
            }
        } catch (MalformedException | V2FormatException e) {
            throw StartException.damaged(
                    "the first entries of the WAL in " + config.effectiveWalDir() + " are damaged: " + e.getMessage(),
                    e);
        }
        var meta = new SnapshotMeta(mark.index(), TERM, members.current().confState());
        var snapshot = new Snapshot(meta, v2Store.save());
        snapshots.save(snapshot);
        LOG.warning("recreated the missing or damaged snapshot " + snapshots.file(meta) + " from the WAL");
        return snapshot;
    }

    private static Wal.@Nullable SnapshotMark findMark(Disk disk, MemberConfig config) throws IOException {
        try {
            return Wal.validSnapshots(disk, config.effectiveWalDir()).stream()
                    .filter(mark -> mark.index() > 0 && mark.term() == TERM)
                    .findFirst()
                    .orElse(null);
        } catch (CorruptionException _) {
            return null; // the start repairs or reports it
        }
    }

    /// Returns the configuration changes with which the log begins, or nothing if the WAL no longer has them.
    private static List<Entry> firstEntries(Disk disk, MemberConfig config) {
        try {
            return Wal.read(
                            disk,
                            config.effectiveWalDir(),
                            Wal.SnapshotMark.NONE,
                            entry -> isInitial(entry)
                                    ? entry
                                    : new Entry(entry.term(), entry.index(), entry.type(), new byte[0]))
                    .entries()
                    .stream()
                    .takeWhile(RestoreSnapshot::isInitial)
                    .toList();
        } catch (IOException _) {
            return List.of();
        }
    }

    private static boolean isInitial(Entry entry) {
        return entry.term() == TERM && entry.type() == EntryType.CONF_CHANGE;
    }
}
