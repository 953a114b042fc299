package dev.cetera.ctl.snapshot;

import dev.cetera.disk.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;

/// The directories that a restore fills. The member directory is built under a temporary name and renamed at the end,
/// so no member can start on half a restore. Closing before [#publish] removes everything that the restore created. The
/// data and WAL directories may be mount points or links, and are never replaced. Confined to one thread.
public final class RestoreDirectories implements AutoCloseable {
    private static final String STAGING = "member.restoring";

    /// The directory at the root of every new ext4 volume.
    private static final String LOST_AND_FOUND = "lost+found";

    private final Disk disk;
    private final Path memberDirectory;
    private final Path staging;
    private final Path wal;
    /// The directories that did not exist, each before its parent.
    private final ArrayDeque<Path> createdDirectories = new ArrayDeque<>();

    private boolean published;

    /// Creates an instance for two directories, which must both be [vacant][#isAbsentOrEmpty].
    public RestoreDirectories(Disk disk, Path dataDirectory, Path walDirectory) {
        this.disk = disk;
        this.memberDirectory = dataDirectory.toAbsolutePath().resolve("member");
        this.staging = memberDirectory.resolveSibling(STAGING);
        var normalWal = walDirectory.toAbsolutePath().normalize();
        this.wal = normalWal.startsWith(memberDirectory.normalize())
                ? staging.resolve(memberDirectory.normalize().relativize(normalWal))
                : walDirectory.toAbsolutePath();
    }

    /// Whether a directory is absent, or holds nothing but `lost+found` and the leftover of a killed restore.
    public static boolean isAbsentOrEmpty(Path directory) {
        try {
            return !Files.exists(directory, LinkOption.NOFOLLOW_LINKS)
                    || contents(directory).stream().allMatch(path -> path.endsWith(STAGING));
        } catch (IOException e) {
            return false; // a file, a dangling link, or not readable
        }
    }

    public void create() throws IOException {
        deleteTree(staging);
        create(snap());
        create(wal);
    }

    public Path snap() {
        return staging.resolve("snap");
    }

    public Path wal() {
        return wal;
    }

    /// Durably renames the member directory to its final name.
    public void publish() throws IOException {
        for (var directory : createdDirectories) {
            disk.syncDirectory(directory.resolve(".."));
        }
        disk.rename(staging, memberDirectory);
        published = true;
        disk.syncDirectory(memberDirectory.resolve(".."));
    }

    @Override
    public void close() throws IOException {
        if (published) {
            return;
        }
        deleteTree(staging);
        if (Files.isDirectory(wal)) {
            for (var path : contents(wal)) {
                var name = path.getFileName().toString();
                if (name.endsWith(".wal") || name.endsWith(".tmp")) {
                    Files.delete(path);
                }
            }
        }
        for (var directory : createdDirectories) {
            Files.deleteIfExists(directory);
        }
    }

    private void create(Path directory) throws IOException {
        var parent = directory.getParent();
        if (parent != null && !Files.isDirectory(parent)) {
            create(parent);
        }
        if (!Files.isDirectory(directory)) {
            createdDirectories.push(Files.createDirectory(directory, SnapshotFile.OWNER_ONLY));
        }
    }

    private static List<Path> contents(Path directory) throws IOException {
        try (var paths = Files.list(directory)) {
            return paths.filter(path -> !path.endsWith(LOST_AND_FOUND)).toList();
        }
    }

    /// Follows no link. Guava's `MoreFiles.deleteRecursively` would name neither the file that it cannot delete nor the
    /// reason, such as a leftover that belongs to root.
    private static void deleteTree(Path root) throws IOException {
        if (Files.exists(root, LinkOption.NOFOLLOW_LINKS)) {
            try (var paths = Files.walk(root)) {
                for (var path : paths.toList().reversed()) {
                    Files.delete(path);
                }
            }
        }
    }
}
