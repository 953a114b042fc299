package dev.cetera.node.join;

import dev.cetera.cluster.Member;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.OpenMode;
import dev.cetera.logs.Log;
import dev.cetera.node.StartException;
import dev.cetera.node.bootstrap.AutopilotFile;
import dev.cetera.node.bootstrap.Replacements;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.wal.WalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/// Recognizes the failures that replacing a member repairs, and moves its directory aside. Stateless.
public final class Damage {
    /// Ends the stored reason for a directory that is intact, and whose member has a successor.
    static final String REPLACED = " has replaced; a start may have lacked this volume";

    private static final int COPY_BYTES = 1 << 20;
    private static final int MAX_REPLACEMENTS = 4;

    /// The pause before the second replacement in a row, in election timeouts.
    private static final int FIRST_PAUSE_ELECTIONS = 10;

    private Damage() {}

    /// Returns whether a failure shows that the WAL, a snapshot or the backend is damaged or differs from the
    /// cluster's.
    /// That excludes I/O errors, which a new directory would have too, and the key index, which a restart rebuilds.
    public static boolean isDamage(Throwable failure, MemberConfig config) {
        for (var cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CorruptionException corruption) {
                return !corruption.isInDirectory(config.indexDir());
            }
            if (cause instanceof StartException startException && startException.isDataDamaged()) {
                return true;
            }
        }
        return false;
    }

    /// Records the damage that has stopped a running member, so that its next start replaces it.
    public static void record(Disk disk, MemberConfig config, String reason, List<Member> members) throws IOException {
        var urls =
                members.stream().flatMap(member -> member.peerUrls().stream()).toList();
        new AutopilotFile(0, reason, urls, List.of()).write(disk, config.memberDir());
    }

    /// Returns how long a damaged member waits before it asks to be replaced: not at all the first time, and then
    /// twice as long each time.
    ///
    /// @throws StartException if its replacements have not lasted
    static long pauseNanos(Disk disk, MemberConfig config, String damage, long unixNanos) throws IOException {
        int count = Replacements.read(disk, copyDir(config), unixNanos).count();
        if (count >= MAX_REPLACEMENTS) {
            throw new StartException(damage + "; this member was replaced " + count + " times in a row, so check the"
                    + " disk of " + config.dataDir()
                    + (config.walDir() == null ? "" : " and " + config.effectiveWalDir())
                    + ". To try again, delete " + copyDir(config).getParent());
        }
        return count <= 0 ? 0 : (FIRST_PAUSE_ELECTIONS * config.electionNanos()) << (count - 1);
    }

    /// Returns where the last damaged `member` directory is kept. Its parent is a complete data directory.
    static Path copyDir(MemberConfig config) {
        return config.dataDir().resolve("damaged").resolve("member");
    }

    /// Returns whether the new directory fits beside the damaged one. The earlier copy is deleted, and the new key
    /// index takes the space of the old one.
    ///
    /// @param neededBytes see [#neededBytes]
    static boolean hasSpace(Disk disk, MemberConfig config, long neededBytes) throws IOException {
        return disk.usableBytes(config.dataDir()) >= neededBytes - treeBytes(disk, copyDir(config));
    }

    /// Returns the space that a replacement takes in the data directory: a backend, and either a WAL segment with its
    /// preallocated successor or the copy of a dedicated WAL directory.
    static long neededBytes(Disk disk, MemberConfig config, long backendBytes, WalOptions walOptions)
            throws IOException {
        return backendBytes
                + (config.walDir() == null ? 2 * walOptions.segmentBytes() : fileBytes(disk, config.effectiveWalDir()));
    }

    /// Returns the size of a directory's files, without its subdirectories.
    private static long fileBytes(Disk disk, Path dir) throws IOException {
        long bytes = 0;
        for (var name : disk.isDirectory(dir) ? disk.list(dir) : List.<String>of()) {
            bytes += disk.isDirectory(dir.resolve(name)) ? 0 : disk.size(dir.resolve(name));
        }
        return bytes;
    }

    private static long treeBytes(Disk disk, Path dir) throws IOException {
        long bytes = fileBytes(disk, dir);
        for (var name : disk.isDirectory(dir) ? disk.list(dir) : List.<String>of()) {
            bytes += treeBytes(disk, dir.resolve(name));
        }
        return bytes;
    }

    /// Moves the member directory to [#copyDir], in place of an earlier copy, and without its key index, which is
    /// derived. Repeatable until its final rename.
    static void setAside(Disk disk, MemberConfig config, long unixNanos) throws IOException {
        var copyPath = copyDir(config);
        int count = Replacements.read(disk, copyPath, unixNanos).count();
        keepIfIntact(disk, config, unixNanos);
        deleteTree(disk, copyPath);
        deleteTree(disk, config.indexDir());
        new Replacements(count + 1, unixNanos).write(disk, config.memberDir());
        disk.createDirectories(config.dataDir().resolve("damaged"));
        disk.syncDirectory(config.dataDir());
        if (config.walDir() != null && disk.isDirectory(config.effectiveWalDir())) {
            moveWal(disk, config.effectiveWalDir(), config.memberDir().resolve("wal"));
            disk.syncDirectory(config.memberDir());
        }
        disk.rename(config.memberDir(), copyPath);
        disk.syncDirectory(config.dataDir().resolve("damaged"));
        disk.syncDirectory(config.dataDir());
    }

    /// Moves an intact directory from [#copyDir] to a place where nothing deletes it. A recovery may have removed its
    /// member, and it may then hold the only copy of some writes.
    static void keepIfIntact(Disk disk, MemberConfig config, long unixNanos) throws IOException {
        if (AutopilotFile.read(disk, copyDir(config)).damage().endsWith(REPLACED)) {
            var kept = config.dataDir().resolve("replaced-" + unixNanos / 1_000_000);
            disk.rename(config.dataDir().resolve("damaged"), kept);
            disk.syncDirectory(config.dataDir());
            Log.of("autopilot")
                    .warning(
                            "the former member's data is kept in " + kept
                                    + ". After a recovery it may hold writes that the cluster has lost: to read them, restore its"
                                    + " member/snap/db with 'ceteractl snapshot restore --skip-hash-check'. Otherwise delete it");
        }
    }

    /// Copies and then deletes the files, because a dedicated WAL directory may be a mount point.
    private static void moveWal(Disk disk, Path from, Path to) throws IOException {
        if (from.toAbsolutePath().normalize().equals(to.toAbsolutePath().normalize())) {
            return;
        }
        disk.createDirectories(to);
        for (var name : disk.list(from)) {
            if (!disk.isDirectory(from.resolve(name))) {
                copy(disk, from.resolve(name), to.resolve(name));
            }
        }
        disk.syncDirectory(to);
        deleteFiles(disk, from);
    }

    private static void copy(Disk disk, Path from, Path to) throws IOException {
        try (var in = disk.open(from, OpenMode.READ);
                var out = disk.open(to, OpenMode.CREATE)) {
            out.truncate(0);
            long size = disk.size(from);
            var buffer = ByteBuffer.allocate(COPY_BYTES);
            for (long offset = 0; offset < size; offset += COPY_BYTES) {
                var _ = in.read(buffer.clear(), offset);
                out.write(buffer.flip(), offset);
            }
            out.sync();
        }
    }

    /// Deletes the files of a directory durably, and keeps its subdirectories, such as `lost+found`.
    static void deleteFiles(Disk disk, Path dir) throws IOException {
        for (var name : disk.list(dir)) {
            if (!disk.isDirectory(dir.resolve(name))) {
                disk.delete(dir.resolve(name));
            }
        }
        disk.syncDirectory(dir);
    }

    private static void deleteTree(Disk disk, Path path) throws IOException {
        if (disk.isDirectory(path)) {
            for (var name : disk.list(path)) {
                deleteTree(disk, path.resolve(name));
            }
        }
        if (disk.exists(path)) {
            disk.delete(path);
        }
    }
}
