package dev.cetera.node.bootstrap;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Members;
import dev.cetera.disk.Disk;
import dev.cetera.entry.EntryPayload;
import dev.cetera.logs.Log;
import dev.cetera.node.StartException;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.recovery.LogStatus;
import dev.cetera.recovery.RecoveryFiles;
import dev.cetera.schema.Snapshot;
import dev.cetera.snap.Snapshots;
import dev.cetera.v2.V2Store;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// A restored backend to which no entry has been applied. It must start with the WAL of its restore: any other one
/// would be replayed on top of it, and undo the restore. Immutable.
///
/// @param mark the raft snapshot that the restore wrote
/// @param isForeign whether no Cetera member has written the backend since
/// @param members those of the restore
public record RestoredBackend(
        Disk disk, MemberConfig config, Wal.SnapshotMark mark, boolean isForeign, List<Member> members) {
    private static final String SNAPSHOT_PREFIX = "%016x-".formatted(LogStatus.BOOTSTRAP_TERM);
    private static final Log LOG = Log.of("etcdserver");

    /// Returns null if the directory has no such backend, or cannot be read, which the start then reports.
    static @Nullable RestoredBackend find(Disk disk, MemberConfig config) {
        try {
            var files = disk.list(config.snapDir()).stream()
                    .filter(name -> name.endsWith(".snap"))
                    .toList();
            if (files.isEmpty() || !files.getLast().startsWith(SNAPSHOT_PREFIX)) {
                return null;
            }
            var snapshot = Snapshots.load(disk, config.snapDir().resolve(files.getLast()));
            try (var backend = Snapshot.of(disk, config.backendFile())) {
                if (backend.consistentIndex() != snapshot.meta().index()) {
                    return null;
                }
                var store = new V2Store();
                store.recover(snapshot.data());
                var members = new Members(store);
                members.load();
                var mark = new Wal.SnapshotMark(
                        snapshot.meta().index(), snapshot.meta().term());
                return new RestoredBackend(
                        disk,
                        config,
                        mark,
                        backend.annotation() == null,
                        members.current().members());
            }
        } catch (IOException _) {
            return null;
        }
    }

    /// Readies a restored directory for its first start, and leaves any other as it is. Blocks.
    ///
    /// @throws StartException before any change, if the start would undo the restore or split its cluster
    static void prepare(Disk disk, MemberConfig config, PeerClient peers) throws IOException {
        var restored = find(disk, config);
        if (restored == null) {
            return;
        }
        var duplicateCheck = DuplicateRestoreCheck.of(disk, config);
        boolean isRecovery = ForceNewClusterGuard.hasFlag(config)
                || disk.exists(config.memberDir().resolve(RecoveryFiles.REQUEST))
                || disk.exists(config.memberDir().resolve(RecoveryFiles.ACCEPTED));
        if (duplicateCheck != null && !isRecovery) {
            duplicateCheck.run(peers);
        }
        restored.placeWal();
    }

    /// Returns whether a member has a WAL, or gets one from [#prepare].
    public static boolean hasWal(Disk disk, MemberConfig config) {
        return Wal.exists(disk, config.effectiveWalDir())
                || (Wal.exists(disk, defaultWalDir(config)) && find(disk, config) != null);
    }

    /// Where a restore without `--wal-dir` writes the WAL.
    private static Path defaultWalDir(MemberConfig config) {
        return config.memberDir().resolve("wal");
    }

    /// Returns the directory of the WAL with which the member will start.
    Path walDir() {
        return Wal.exists(disk, config.effectiveWalDir()) ? config.effectiveWalDir() : defaultWalDir(config);
    }

    /// Returns whether a directory has a WAL of this restore, with which no election has taken place.
    boolean hasUnusedWal(Path dir) throws IOException {
        return Wal.exists(disk, dir)
                && Wal.isValidSnapshot(disk, dir, mark)
                && Wal.readUncommitted(disk, dir, mark).hardState().term() <= LogStatus.BOOTSTRAP_TERM;
    }

    /// Moves the restored WAL to a `--wal-dir` that has none.
    ///
    /// @throws StartException if another WAL is there
    private void placeWal() throws IOException {
        var used = config.effectiveWalDir();
        var restored = defaultWalDir(config);
        boolean isLeftBehind = !used.equals(restored) && hasUnusedWal(restored);
        if (!Wal.exists(disk, used)) {
            if (isLeftBehind) {
                Wal.move(disk, restored, used);
                LOG.info("moved the restored WAL from " + restored + " to " + used);
            }
        } else if (isLeftBehind && !isCopy(used, restored)) {
            throw new StartException(config.backendFile() + " was restored with the WAL in " + restored
                    + ", but --wal-dir " + used + " has another WAL, which would undo the restore; move the files in "
                    + used + " aside, and start again");
        } else if (isForeign && !Wal.isValidSnapshot(disk, used, mark)) {
            throw new StartException(config.backendFile() + " was restored, but the WAL in " + used
                    + " is not that of the restore, and would undo it; start with the --wal-dir of the restore, or move"
                    + " the files in " + used + " aside and restore again with --wal-dir " + used);
        }
    }

    /// An earlier restore can have the same IDs and snapshot, but this backend has then not run with its WAL. etcd
    /// up to 3.4 leaves the consistent index as it is until the first write.
    private boolean isCopy(Path used, Path restored) throws IOException {
        return Wal.readMetadata(disk, used).equals(Wal.readMetadata(disk, restored))
                && Wal.isValidSnapshot(disk, used, mark)
                && !(isForeign && hasWrites(used));
    }

    private boolean hasWrites(Path dir) throws IOException {
        var found = new AtomicBoolean();
        var _ = Wal.read(disk, dir, mark, entry -> {
            found.compareAndSet(false, isWrite(entry));
            return entry.type() == EntryType.NORMAL
                    ? new Entry(entry.term(), entry.index(), entry.type(), Entry.NO_DATA)
                    : entry;
        });
        return found.get();
    }

    private static boolean isWrite(Entry entry) {
        try {
            return entry.type() == EntryType.NORMAL
                    && EntryPayload.decode(entry.data()) instanceof EntryPayload.V3(var request)
                    && !Members.isMembershipRequest(request)
                    && !request.hasAuthenticate()
                    && !(request.hasAlarm() && request.getAlarm().getAction() == AlarmRequest.AlarmAction.GET);
        } catch (InvalidProtocolBufferException _) {
            return true;
        }
    }
}
