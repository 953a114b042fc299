package dev.cetera.snap;

import dev.cetera.disk.Disk;
import dev.cetera.disk.OpenMode;
import dev.cetera.raftpb.TransferManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/// The files of resumable transfers in the snapshot directory, which outlive a connection and a restart. The name of
/// a part is `tmp`, followed by the snapshot's index, the transfer's ID and the part's number, in 20, 20 and 2 decimal
/// digits. Programs that cannot resume thus treat it like their own partly received databases.
///
/// No file records the progress, because the sizes imply it: [IncomingTransfer] syncs a part at each multiple of an
/// interval before it writes beyond it, and creates a part only after it has synced the previous one.
///
/// Immutable. The caller must keep two threads from using the files of one transfer.
public final class PartialTransfers {
    private static final String PREFIX = Snapshots.TEMP_PREFIX;
    private static final Pattern PART_NAME = Pattern.compile(PREFIX + "0[0-9]{41}");
    private static final int LONG_DIGITS = 20;
    private static final int MIN_SYNC_BYTES = 4096;

    private final Disk disk;
    private final Path dir;

    PartialTransfers(Disk disk, Path dir) {
        this.disk = disk;
        this.dir = dir;
    }

    static boolean isPart(String file) {
        return PART_NAME.matcher(file).matches();
    }

    /// Returns the interval at which a part of this size is synced.
    static long syncIntervalBytes(long size) {
        return Math.clamp(Long.highestOneBit(size / 4), MIN_SYNC_BYTES, IncomingDatabase.MAX_UNSYNCED_BYTES);
    }

    /// Returns the common prefix of the names of a transfer's files.
    public static String name(TransferManifest manifest) {
        return PREFIX + zeroPadded(manifest.index(), LONG_DIGITS) + zeroPadded(manifest.id(), LONG_DIGITS);
    }

    private static String zeroPadded(long unsigned, int width) {
        var text = Long.toUnsignedString(unsigned);
        return "0".repeat(width - text.length()) + text;
    }

    static Path file(Path dir, TransferManifest manifest, int part) {
        return dir.resolve(name(manifest) + zeroPadded(part, 2));
    }

    /// Returns the number of leading bytes that are durable, which is always less than all.
    public long resumeOffset(TransferManifest manifest) throws IOException {
        for (int part = 0; ; part++) {
            long expected = manifest.sizes().get(part);
            var path = file(dir, manifest, part);
            long size = disk.exists(path) ? Math.min(expected, disk.size(path)) : 0;
            if (size < expected || part + 1 == manifest.sizes().size() || !disk.exists(file(dir, manifest, part + 1))) {
                long interval = syncIntervalBytes(expected);
                return manifest.partOffset(part) + Math.max(0, size - 1) / interval * interval;
            }
        }
    }

    /// Begins or continues a transfer, and discards what it has from `offset` on.
    ///
    /// @throws IOException if the bytes before `offset` are not all durable
    public IncomingTransfer open(TransferManifest manifest, long offset) throws IOException {
        long durableBytes = resumeOffset(manifest);
        if (offset < 0 || offset > durableBytes) {
            throw new IOException(
                    "the transfer continues at byte " + offset + ", but only " + durableBytes + " are stored");
        }
        return IncomingTransfer.open(disk, dir, manifest, offset);
    }

    /// Returns the [names][#name] of the transfers that have files.
    public List<String> names() throws IOException {
        return disk.list(dir).stream()
                .filter(PartialTransfers::isPart)
                .map(PartialTransfers::nameOf)
                .distinct()
                .toList();
    }

    /// Returns the snapshot index in the name of a transfer.
    public static long indexOf(String name) {
        return Long.parseUnsignedLong(name, PREFIX.length(), PREFIX.length() + LONG_DIGITS, 10);
    }

    /// Deletes the files of the transfers whose names match.
    public void delete(Predicate<String> nameFilter) throws IOException {
        for (var file : disk.list(dir)) {
            if (isPart(file) && nameFilter.test(nameOf(file))) {
                // A file that is open for writing when it is deleted has its space released gradually.
                try (var _ = disk.open(dir.resolve(file), OpenMode.WRITE)) {
                    disk.delete(dir.resolve(file));
                }
            }
        }
    }

    private static String nameOf(String file) {
        return file.substring(0, PREFIX.length() + 2 * LONG_DIGITS);
    }
}
