package dev.cetera.ctl.backup;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.OpenMode;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// A log segment file, as of the time its header was read. Immutable.
///
/// @param baseRevision the revision before the segment's first
/// @param header null if the header is damaged
/// @param problem damage that is detectable without reading the records; null if there is none
/// @param archived whether this is the body of an archive's log object. Its `header` may then be derived from a
///     listing, with only the chain and the revisions.
public record Segment(
        Path path,
        long baseRevision,
        @Nullable SegmentHeader header,
        @Nullable String problem,
        boolean archived) {

    static Segment open(Disk disk, Path path, int chain, long baseRevision) throws IOException {
        try (var file = disk.open(path, OpenMode.READ)) {
            var header = SegmentHeader.read(file);
            if (header.chain() != chain || header.baseRevision() != baseRevision) {
                throw new CorruptionException(path, -1, "the segment header belongs to another file name");
            }
            long size = file.size();
            var problem = size < header.length() ? truncationMessage(size, header) + " (" + path + ")" : null;
            return new Segment(path, baseRevision, header, problem, false);
        } catch (CorruptionException e) {
            return new Segment(path, baseRevision, null, String.valueOf(e.getMessage()), false);
        }
    }

    static String truncationMessage(long size, SegmentHeader header) {
        return "truncated to " + size + " of " + header.length() + " bytes";
    }

    /// Returns the last revision according to the header, or the base revision if the header is damaged.
    long lastRevision() {
        return header == null ? baseRevision : header.end().revision();
    }

    /// Passes the records after revision `afterRevision` to the visitor. Returns false if the visitor stopped early.
    boolean read(Disk disk, long afterRevision, LogVisitor visitor) throws IOException {
        if (header == null) {
            throw new DamagedLogException(String.valueOf(problem), Math.max(afterRevision, baseRevision));
        }
        try (var file = openFile(disk, afterRevision)) {
            return new SegmentReader(
                            file,
                            archived ? readAndCheckHeader(file, header, afterRevision) : header,
                            afterRevision,
                            visitor)
                    .read();
        }
    }

    private DiskFile openFile(Disk disk, long afterRevision) throws IOException {
        try {
            return disk.open(path, OpenMode.READ);
        } catch (CorruptionException e) {
            throw damageError(e, afterRevision);
        }
    }

    private SegmentHeader readAndCheckHeader(DiskFile file, SegmentHeader listedHeader, long afterRevision)
            throws IOException {
        try {
            var storedHeader = SegmentHeader.read(file);
            if (storedHeader.chain() != listedHeader.chain()
                    || storedHeader.baseRevision() != baseRevision
                    || storedHeader.end().revision() != listedHeader.end().revision()) {
                throw new CorruptionException(path, -1, "the segment header belongs to another object name");
            }
            return storedHeader;
        } catch (CorruptionException e) {
            throw damageError(e, afterRevision);
        }
    }

    private DamagedLogException damageError(CorruptionException cause, long afterRevision) {
        return new DamagedLogException(String.valueOf(cause.getMessage()), Math.max(afterRevision, baseRevision));
    }
}
