package dev.cetera.node.bootstrap;

import dev.cetera.config.Clustering;
import dev.cetera.disk.Disk;
import dev.cetera.disk.IoErrors;
import dev.cetera.disk.LockKind;
import dev.cetera.disk.OpenMode;
import dev.cetera.logs.Log;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.raft.EntryType;
import dev.cetera.recovery.LogStatus;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/// Undoes a failed first start. Its WAL would otherwise keep the member's ID and cluster, and override the corrected
/// flags of the next start.
///
/// Only what the start has created is deleted, and never a vote or an entry that another member may rely on. Immutable.
public final class FirstStart {
    private static final Log LOG = Log.of("etcdserver");

    /// The directory depth needed to reach the files in `member/snap` and `member/wal`.
    private static final int MAX_DEPTH = 2;

    private final Disk disk;
    private final MemberConfig config;
    private final Set<Path> existing;

    /// Records which files exist before a member without a WAL starts.
    public FirstStart(Disk disk, MemberConfig config) throws IOException {
        this.disk = disk;
        this.config = config;
        this.existing = Set.copyOf(paths());
    }

    /// Deletes the new directories that are empty. Used if the start failed before it locked any file.
    public void removeEmptyDirectories() {
        try {
            for (var path : paths()) {
                if (!existing.contains(path)
                        && disk.isDirectory(path)
                        && disk.list(path).isEmpty()) {
                    disk.delete(path);
                }
            }
        } catch (IOException e) {
            warn(e);
        }
    }

    /// Deletes the new files. The member must be closed and must not have exchanged any message with a peer or client.
    public void removeFiles() {
        try (var backend = disk.open(config.backendFile(), OpenMode.CREATE)) {
            if (existing.contains(config.backendFile()) || !backend.tryLock(LockKind.FLOCK)) {
                return;
            }
            // Delete the backend first: a member can start from a WAL without a backend, but not the reverse.
            disk.delete(config.backendFile());
            disk.syncDirectory(config.snapDir());
            for (var path : paths()) {
                if (!existing.contains(path) && !disk.isDirectory(path)) {
                    disk.delete(path);
                }
            }
            LOG.info("deleted the files of this failed first start from " + config.dataDir());
        } catch (IOException e) {
            warn(e);
        }
        removeEmptyDirectories();
    }

    /// Deletes the new files of a closed member, unless it has voted for another member or has stored anything from a
    /// leader.
    public void removeFilesIfUnused() {
        try {
            var replay = Wal.read(disk, config.effectiveWalDir(), Wal.SnapshotMark.NONE);
            // An only initial member that has joined its callers would bootstrap once they no longer call.
            if (replay.entries().isEmpty()
                    && config.clustering().beginning() == Clustering.Beginning.FOUND
                    && LogStatus.State.read(disk, config.memberDir()) == LogStatus.State.LOST) {
                return;
            }
            long vote = replay.hardState().vote();
            // The entries of term 1 are those that every initial member derives from its flags.
            if ((vote == 0 || vote == replay.metadata().nodeId())
                    && replay.hardState().commit() <= replay.entries().size()
                    && replay.entries().stream()
                            .allMatch(entry -> entry.term() == 1 && entry.type() == EntryType.CONF_CHANGE)
                    && disk.list(config.snapDir()).stream().noneMatch(name -> name.contains(".snap"))) {
                removeFiles();
            }
        } catch (IOException e) {
            warn(e);
        }
    }

    private void warn(IOException e) {
        LOG.warning("cannot clean up after the failed first start (" + IoErrors.describe(e) + "); empty "
                + config.dataDir() + " before the next start");
    }

    /// Lists the member's files and directories, each directory after its contents.
    private List<Path> paths() throws IOException {
        var paths = new ArrayList<Path>();
        if (config.walDir() != null) {
            collect(config.effectiveWalDir(), 1, paths);
        }
        collect(config.memberDir(), MAX_DEPTH, paths);
        collect(config.dataDir(), 0, paths);
        return paths.stream().distinct().toList();
    }

    private void collect(Path path, int depth, List<Path> paths) throws IOException {
        if (depth > 0 && disk.isDirectory(path)) {
            for (var name : disk.list(path)) {
                collect(path.resolve(name), depth - 1, paths);
            }
        }
        if (disk.exists(path)) {
            paths.add(path);
        }
    }
}
