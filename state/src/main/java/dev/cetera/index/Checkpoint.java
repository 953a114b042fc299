package dev.cetera.index;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The durable state of the index. It is stored in the backend's [annotation][dev.cetera.schema.Annotation], so each
/// commit of the backend names the files that describe it. Immutable.
///
/// ```
/// version u8 | revision u64 | purged u64 | irregular u64 | obsolete u64 | (number u64 | checksum u32)*
/// ```
///
/// @param revision the runs hold all entries up to this main revision, and no later ones; -1 if they hold none
/// @param purgedRevision the backend has no record that a compaction at this revision would remove, so the runs need no
///     entries for those
/// @param irregularRevision after this revision, the backend was written without gaps, and a put of version 1 never
///     follows another put; older records may come from another program
/// @param obsoleteEntries an estimate of the number of entries whose records are purged
/// @param files newest first
record Checkpoint(long revision, long purgedRevision, long irregularRevision, long obsoleteEntries, List<RunId> files) {
    /// The most runs, which must fit in the annotation.
    static final int MAX_RUNS = 24;

    static final Checkpoint EMPTY = new Checkpoint(-1, -1, -1, 0, List.of());

    private static final byte VERSION = 1;
    private static final int HEADER_BYTES = 1 + 4 * Long.BYTES;
    private static final int RUN_BYTES = Long.BYTES + Integer.BYTES;

    /// The number of a run's file, and the checksum of its footer.
    record RunId(long number, int checksum) {}

    Checkpoint withFiles(List<RunId> newFiles) {
        return new Checkpoint(revision, purgedRevision, irregularRevision, obsoleteEntries, List.copyOf(newFiles));
    }

    ByteString encode() {
        var out = ByteBuffer.allocate(HEADER_BYTES + files.size() * RUN_BYTES).put(VERSION);
        out.putLong(revision).putLong(purgedRevision).putLong(irregularRevision).putLong(obsoleteEntries);
        files.forEach(file -> out.putLong(file.number).putInt(file.checksum));
        return ByteString.copyFrom(out.flip());
    }

    /// Returns null if the bytes are empty or of another format version.
    static @Nullable Checkpoint decode(ByteString bytes) {
        var in = bytes.asReadOnlyByteBuffer();
        if (in.remaining() < HEADER_BYTES || in.get() != VERSION) {
            return null;
        }
        long revision = in.getLong();
        long purgedRevision = in.getLong();
        long irregularRevision = in.getLong();
        long obsoleteEntries = in.getLong();
        var files = new ArrayList<RunId>();
        while (in.remaining() >= RUN_BYTES) {
            files.add(new RunId(in.getLong(), in.getInt()));
        }
        return new Checkpoint(revision, purgedRevision, irregularRevision, obsoleteEntries, List.copyOf(files));
    }
}
