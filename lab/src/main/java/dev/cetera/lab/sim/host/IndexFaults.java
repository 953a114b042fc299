package dev.cetera.lab.sim.host;

import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Damages one member's key index, or makes it stale. Confined to the simulation thread.
public final class IndexFaults {
    public enum Kind {
        DELETED_FILE,
        DELETED_FILES,
        TRUNCATED_FILE,
        FLIPPED_BIT,
        /// The index files are replaced by an earlier copy.
        OLDER_FILES,
        /// The backend is replaced by an earlier copy, from which the WAL can still continue.
        OLDER_BACKEND,
        /// Another program commits to the backend, which drops the checkpoint.
        FOREIGN_COMMIT
    }

    private final Map<Path, byte[]> olderFiles = new TreeMap<>();
    private byte[] olderBackend = {};
    private long olderIndex = -1;

    /// Copies the files for a later fault. The member must have committed to its backend.
    public void saveCopy(FakeDisk disk) throws IOException {
        olderFiles.clear();
        for (var file : IndexChecks.files(disk)) {
            olderFiles.put(file, disk.bytes(file));
        }
        olderBackend = disk.bytes(Host.BACKEND);
        try (var file = Snapshot.of(disk, Host.BACKEND)) {
            olderIndex = file.consistentIndex();
        }
    }

    /// Injects a fault on a disk that has just lost power.
    ///
    /// @return null if the chosen fault does not apply
    public @Nullable Kind inject(FakeDisk disk, Random random) throws IOException {
        var files = IndexChecks.files(disk);
        if (files.isEmpty()) {
            return null;
        }
        var file = files.get(random.nextInt(files.size()));
        var kind = Kind.values()[random.nextInt(Kind.values().length)];
        switch (kind) {
            case DELETED_FILE -> disk.delete(file);
            case DELETED_FILES, OLDER_FILES -> {
                for (var indexFile : files) {
                    disk.delete(indexFile);
                }
            }
            case TRUNCATED_FILE -> {
                var bytes = disk.bytes(file);
                disk.put(file, Arrays.copyOf(bytes, random.nextInt(Math.max(1, bytes.length))));
            }
            case FLIPPED_BIT -> {
                return flipBit(disk, random) == null ? null : kind;
            }
            case OLDER_BACKEND -> {
                if (!isOlderBackendUsable(disk)) {
                    return null;
                }
                disk.put(Host.BACKEND, olderBackend);
            }
            case FOREIGN_COMMIT -> {
                try (var bolt = Bolt.open(disk, Host.BACKEND, BoltOptions.DEFAULTS);
                        var tx = bolt.write()) {
                    tx.commit();
                }
            }
        }
        disk.syncDirectory(Host.INDEX);
        if (kind == Kind.OLDER_FILES) {
            olderFiles.forEach(disk::put);
        }
        return kind;
    }

    /// Returns whether the copy contains the entries of all snapshots, whose names end with their index.
    private boolean isOlderBackendUsable(FakeDisk disk) throws IOException {
        return olderIndex >= 0
                && disk.list(Host.SNAPSHOTS).stream()
                        .filter(name -> name.endsWith(".snap"))
                        .allMatch(name -> Long.parseLong(name, 17, 33, 16) <= olderIndex);
    }

    /// Flips a bit in an index file. The member may be running.
    ///
    /// @return the damaged file, or null if the chosen one is empty or there is none
    static @Nullable Path flipBit(FakeDisk disk, Random random) throws IOException {
        var files = IndexChecks.files(disk);
        var file = files.isEmpty() ? null : files.get(random.nextInt(files.size()));
        if (file == null || disk.size(file) == 0) {
            return null;
        }
        disk.flipBit(file, random.nextLong(disk.size(file)), random.nextInt(8));
        return file;
    }

    /// Returns whether an error reports the corruption of a file.
    static boolean reportsCorruption(Throwable error, Path file) {
        for (var cause = error; cause != null; cause = cause.getCause()) {
            if (cause instanceof CorruptionException
                    && String.valueOf(cause.getMessage()).contains(file.toString())) {
                return true;
            }
        }
        return false;
    }
}
