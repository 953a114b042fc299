package dev.cetera.ctl.backup.store;

import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.LockKind;
import dev.cetera.disk.OpenMode;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/// An [ObjectStore] with a file for each object. A file is written under a temporary name and renamed when it is
/// durable.
public record DirectoryStore(Disk disk, Path directory) implements ObjectStore {
    /// Held while [#create] tests a name and renames its file, because a rename alone would replace another's.
    public static final String LOCK = "backup.lock";

    private static final String TEMPORARY_SUFFIX = ".part";
    private static final int LOCK_ATTEMPTS = 500;
    private static final Duration LOCK_PAUSE = Duration.ofMillis(10);

    /// Creates a directory and its parents, and makes that durable.
    public static void createDurably(Disk disk, Path directory) throws IOException {
        var absolute = directory.toAbsolutePath().normalize();
        var parent = absolute.getParent();
        if (parent != null && !disk.isDirectory(absolute)) {
            if (disk.exists(absolute)) {
                throw new StoreException(absolute + " is not a directory", false);
            }
            createDurably(disk, parent);
            disk.createDirectories(absolute);
            disk.syncDirectory(parent);
        }
    }

    @Override
    public String location() {
        return directory.toString();
    }

    @Override
    public List<String> list(String prefix, String startAfter) throws IOException {
        if (!disk.isDirectory(directory)) {
            return List.of();
        }
        return disk.list(directory).stream()
                .filter(name ->
                        name.startsWith(prefix) && name.compareTo(startAfter) > 0 && !name.endsWith(TEMPORARY_SUFFIX))
                .toList();
    }

    @Override
    public InputStream read(String name) throws IOException {
        var file = disk.open(directory.resolve(name), OpenMode.READ);
        return new BufferedInputStream(FileStreams.input(file, 0, Long.MAX_VALUE)) {
            @Override
            public void close() throws IOException {
                file.close();
            }
        };
    }

    @Override
    public byte[] readStart(String name, int length) throws IOException {
        try (var file = disk.open(directory.resolve(name), OpenMode.READ)) {
            return FileStreams.input(file, 0, length).readAllBytes();
        }
    }

    @Override
    public boolean create(String name, Source source) throws IOException {
        createDurably(disk, directory);
        var temporary = writeTemporary(name, out -> source.stream().get().transferTo(out));
        try (var lock = disk.open(directory.resolve(LOCK), OpenMode.CREATE)) {
            acquire(lock);
            boolean absent = !disk.exists(directory.resolve(name));
            if (absent) {
                disk.rename(temporary, directory.resolve(name));
            }
            // Also if the name exists: a killed writer may have renamed its file without making that durable.
            disk.syncDirectory(directory);
            return absent;
        } finally {
            deleteIfExists(temporary);
        }
    }

    private void acquire(DiskFile lock) throws IOException {
        try {
            for (int attempt = 1; !lock.tryLock(LockKind.FLOCK); attempt++) {
                if (attempt == LOCK_ATTEMPTS) {
                    throw new StoreException("another `backup run` has locked " + directory, true);
                }
                Thread.sleep(LOCK_PAUSE);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        }
    }

    @Override
    public void put(String name, long expectedSize, Content content) throws IOException {
        var temporary = writeTemporary(name, content);
        try {
            disk.rename(temporary, directory.resolve(name));
            disk.syncDirectory(directory);
        } finally {
            deleteIfExists(temporary);
        }
    }

    private Path writeTemporary(String name, Content content) throws IOException {
        var temporary = directory.resolve(name + "." + UUID.randomUUID() + TEMPORARY_SUFFIX);
        try (var file = disk.open(temporary, OpenMode.CREATE_NEW)) {
            var _ = FileStreams.write(file, 0, content);
            file.sync();
            return temporary;
        } catch (IOException | RuntimeException e) {
            deleteIfExists(temporary);
            throw e;
        }
    }

    @Override
    public void delete(String name) throws IOException {
        deleteIfExists(directory.resolve(name));
        disk.syncDirectory(directory);
    }

    @Override
    public void removeUnfinished(String prefix) throws IOException {
        for (var name : disk.list(directory)) {
            if (name.startsWith(prefix) && name.endsWith(TEMPORARY_SUFFIX)) {
                deleteIfExists(directory.resolve(name));
            }
        }
    }

    private void deleteIfExists(Path path) throws IOException {
        if (disk.exists(path)) {
            disk.delete(path);
        }
    }

    @Override
    public void close() {}
}
