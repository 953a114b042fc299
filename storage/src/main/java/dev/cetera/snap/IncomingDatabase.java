package dev.cetera.snap;

import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.OpenMode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;

/// A database snapshot that is being received. It has a temporary name until it is complete:
///
///     write tmpN -> sync -> verify -> rename to INDEX.snap.db -> sync directory
///
/// A file named `INDEX.snap.db` is therefore always complete, verified and durable. After a failure the partial file is
/// deleted; if that fails too, the next start removes it. Confined to one thread at a time.
public final class IncomingDatabase implements Closeable {
    /// Verifies a completely received file.
    @FunctionalInterface
    public interface Verifier {
        /// Returns normally if the file is valid.
        ///
        /// @throws IOException if it is not
        void verify(Path file) throws IOException;
    }

    /// The number of bytes written between syncs. Syncing a whole database at once would block WAL syncs for seconds.
    static final int MAX_UNSYNCED_BYTES = 4 << 20;

    private final Disk disk;
    private final Path dir;
    private final Path temporary;
    private final Path destination;
    private final DiskFile file;
    private long bytes;
    private long syncedBytes;
    private boolean fileOpen = true;
    private boolean temporaryExists = true;

    private IncomingDatabase(Disk disk, Path dir, Path temporary, Path destination, DiskFile file) {
        this.disk = disk;
        this.dir = dir;
        this.temporary = temporary;
        this.destination = destination;
        this.file = file;
    }

    static IncomingDatabase begin(Disk disk, Path dir, Path destination) throws IOException {
        for (long number = 0; ; number++) {
            var temporary = dir.resolve(Snapshots.TEMP_PREFIX + number);
            if (disk.exists(temporary)) {
                continue;
            }
            try {
                var file = disk.open(temporary, OpenMode.CREATE_NEW);
                return new IncomingDatabase(disk, dir, temporary, destination, file);
            } catch (FileAlreadyExistsException _) {
                // A concurrent transfer took this name first.
            }
        }
    }

    /// Appends a chunk. After an error, only [#close] may be called.
    public void write(ByteBuffer chunk) throws IOException {
        int length = chunk.remaining();
        file.write(chunk, bytes);
        bytes += length;
        if (bytes - syncedBytes >= MAX_UNSYNCED_BYTES) {
            file.sync();
            syncedBytes = bytes;
        }
    }

    /// Returns the number of bytes written so far.
    public long bytes() {
        return bytes;
    }

    /// Syncs, closes and verifies the file after the last write. This may take seconds.
    public void complete(Verifier verifier) throws IOException {
        file.sync();
        fileOpen = false;
        file.close();
        verifier.verify(temporary);
    }

    /// Takes a durable and verified file as the contents, instead of [#write] and [#complete].
    ///
    /// @return its temporary path, under which the caller may modify it: no transfer resumes with that name
    public Path adopt(Path verified) throws IOException {
        fileOpen = false;
        file.close();
        disk.rename(verified, temporary);
        disk.syncDirectory(dir);
        return temporary;
    }

    /// Renames the completed file to its final name, or keeps an existing file of that name, which is equivalent.
    /// On return, the file and its directory entry are durable.
    public void publish() throws IOException {
        if (disk.exists(destination)) {
            disk.syncDirectory(dir);
            return;
        }
        disk.rename(temporary, destination);
        temporaryExists = false;
        try {
            disk.syncDirectory(dir);
        } catch (IOException e) {
            // The rename may not survive a power loss, so remove the file before it is relied on.
            try {
                disk.delete(destination);
            } catch (IOException suppressed) {
                e.addSuppressed(suppressed);
            }
            throw e;
        }
    }

    /// Like [#publish], but replaces an existing file, which must not be in use.
    public void publishReplacing() throws IOException {
        if (disk.exists(destination)) {
            disk.rename(temporary, destination);
            temporaryExists = false;
        }
        publish();
    }

    /// Closes the file and deletes it unless it was published. Idempotent.
    @Override
    public void close() throws IOException {
        try {
            if (fileOpen) {
                fileOpen = false;
                file.close();
            }
        } finally {
            if (temporaryExists) {
                temporaryExists = false;
                disk.delete(temporary);
            }
        }
    }
}
