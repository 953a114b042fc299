package dev.cetera.ctl.backup;

import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.OpenMode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;

/// A snapshot that is being downloaded into a backup directory. The file gets its final name only when it is complete,
/// verified and durable; closing before that deletes it. At most one may exist at a time, and only while a
/// [BackupWriter] holds the directory's lock. Confined to one thread.
public final class IncomingSnapshot implements Closeable {
    /// The number of bytes between syncs. Incremental syncs avoid one long sync that would delay log commits.
    private static final long SYNC_BYTES = 8 << 20;

    private final Disk disk;
    private final Path directory;
    private final Path temporary;
    private final DiskFile file;
    private long length;
    private long syncedLength;
    private long revision;

    public IncomingSnapshot(Disk disk, Path directory) throws IOException {
        this.disk = disk;
        this.directory = directory;
        this.temporary = directory.resolve(FileNames.SNAPSHOT_IN_PROGRESS);
        this.file = disk.open(temporary, OpenMode.CREATE_NEW);
    }

    public void write(ByteBuffer bytes) throws IOException {
        int count = bytes.remaining();
        file.write(bytes, length);
        length += count;
        if (length - syncedLength >= SYNC_BYTES) {
            file.sync();
            syncedLength = length;
        }
    }

    /// Syncs and verifies the snapshot, and returns its revision.
    public long finish() throws IOException {
        file.sync();
        revision = BaseSnapshot.checkedRevision(disk, temporary);
        return revision;
    }

    /// Adds the finished snapshot to a chain, whose log must be committed up to its revision.
    public BaseSnapshot publish(int chain, Instant time) throws IOException {
        var path = directory.resolve(FileNames.snapshot(chain, revision, time));
        disk.rename(temporary, path);
        disk.syncDirectory(directory);
        return new BaseSnapshot(path, chain, revision, time);
    }

    @Override
    public void close() throws IOException {
        try (file) {
            if (disk.exists(temporary)) {
                disk.delete(temporary);
            }
        }
    }
}
