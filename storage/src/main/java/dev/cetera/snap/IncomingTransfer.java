package dev.cetera.snap;

import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.OpenMode;
import dev.cetera.raftpb.TransferManifest;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/// Writes the parts of a resumable transfer, in the order of syncs that [PartialTransfers] relies on. Closing it keeps
/// the files. After an error they must be deleted, because a failed sync leaves their contents unknown. Confined to one
/// thread at a time.
public final class IncomingTransfer implements Closeable {
    private final Disk disk;
    private final Path dir;
    private final TransferManifest manifest;
    private int part;
    private DiskFile file;

    /// The number of bytes in the current part.
    private long position;

    private IncomingTransfer(Disk disk, Path dir, TransferManifest manifest, int part, DiskFile file, long position) {
        this.disk = disk;
        this.dir = dir;
        this.manifest = manifest;
        this.part = part;
        this.file = file;
        this.position = position;
    }

    static IncomingTransfer open(Disk disk, Path dir, TransferManifest manifest, long offset) throws IOException {
        int part = manifest.sizes().size() - 1;
        for (; manifest.partOffset(part) > offset; part--) {
            var laterPart = PartialTransfers.file(dir, manifest, part);
            if (disk.exists(laterPart)) {
                disk.delete(laterPart);
            }
        }
        var file = disk.open(PartialTransfers.file(dir, manifest, part), OpenMode.CREATE);
        try {
            long position = offset - manifest.partOffset(part);
            if (file.size() > position) {
                // Otherwise a power loss could bring back the old size, which claims bytes that were discarded.
                file.truncate(position);
                file.sync();
            }
            disk.syncDirectory(dir);
            return new IncomingTransfer(disk, dir, manifest, part, file, position);
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    /// Appends a chunk, which may span parts.
    public void write(ByteBuffer chunk) throws IOException {
        while (chunk.hasRemaining()) {
            if (position == manifest.sizes().get(part)) {
                nextPart();
            }
            long size = manifest.sizes().get(part);
            long interval = PartialTransfers.syncIntervalBytes(size);
            long syncAt = Math.min(size, (position / interval + 1) * interval);
            int length = (int) Math.min(chunk.remaining(), syncAt - position);
            file.write(chunk.slice(chunk.position(), length), position);
            chunk.position(chunk.position() + length);
            position += length;
            if (position == syncAt) {
                file.sync();
            }
        }
    }

    private void nextPart() throws IOException {
        if (part + 1 == manifest.sizes().size()) {
            throw new IOException("the transfer is longer than the announced " + manifest.totalBytes() + " bytes");
        }
        var next = disk.open(PartialTransfers.file(dir, manifest, part + 1), OpenMode.CREATE_NEW);
        try (var _ = file) {
            file = next;
            part++;
            position = 0;
        }
    }

    /// Returns the number of bytes so far, including those of earlier connections.
    public long bytes() {
        return manifest.partOffset(part) + position;
    }

    /// Closes the last part, and returns the paths of all, whose contents are durable.
    ///
    /// @throws IOException if bytes are missing
    public List<Path> complete() throws IOException {
        if (bytes() != manifest.totalBytes()) {
            throw new IOException("the transfer ends after " + bytes() + " of " + manifest.totalBytes() + " bytes");
        }
        file.close();
        return IntStream.range(0, manifest.sizes().size())
                .mapToObj(partIndex -> PartialTransfers.file(dir, manifest, partIndex))
                .toList();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
