package dev.cetera.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/// The file system operations that a member needs. Changes to a directory are durable only after [#syncDirectory].
public interface Disk {
    String OWNER_ONLY_MODE = "drwx------";

    /// Opens a file. A new file gets mode 0600.
    DiskFile open(Path path, OpenMode mode) throws IOException;

    /// Returns the sorted names of a directory's entries.
    List<String> list(Path directory) throws IOException;

    boolean exists(Path path);

    boolean isDirectory(Path path);

    long size(Path path) throws IOException;

    /// Creates a directory and its missing parents with mode 0700.
    void createDirectories(Path directory) throws IOException;

    /// Returns whether entries can be created and removed in a directory. This is false without write permission
    /// and on a read-only file system.
    default boolean isWritable(Path directory) {
        return true;
    }

    /// Returns a directory's permissions in the format of `ls`. Returns `drwx------` on a file system without POSIX
    /// permissions.
    default String mode(Path directory) throws IOException {
        return OWNER_ONLY_MODE;
    }

    /// Returns the free space that this process can use on the file system of an existing directory.
    default long usableBytes(Path directory) throws IOException {
        return Long.MAX_VALUE;
    }

    /// Renames atomically, replacing an existing target.
    void rename(Path from, Path to) throws IOException;

    /// Removes a file or an empty directory.
    void delete(Path path) throws IOException;

    void syncDirectory(Path directory) throws IOException;

    /// Creates or replaces a small file atomically and durably. A crash can leave [#replacementOf] behind, which the
    /// next call overwrites.
    default void replace(Path path, byte[] content) throws IOException {
        var temporary = replacementOf(path);
        try (var file = open(temporary, OpenMode.CREATE)) {
            file.truncate(0);
            file.write(ByteBuffer.wrap(content), 0);
            file.sync();
        }
        rename(temporary, path);
        syncDirectory(path.resolveSibling(""));
    }

    /// Returns the temporary file of [#replace].
    static Path replacementOf(Path path) {
        return path.resolveSibling(path.getFileName() + ".tmp");
    }

    /// Returns the real file system.
    static Disk real() {
        return new RealDisk();
    }

    /// Links the native calls ahead of the first use of [#real]. This takes about 100 ms, so it suits an idle thread.
    static void prepareReal() {
        if (Posix.AVAILABLE) {
            Posix.link();
        }
    }
}
