package dev.cetera.index;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Copies adjacent layers into one run, in steps, without the entries that a finished compaction has made obsolete.
/// Confined to one thread at a time.
///
/// Of a key's entries at or below the purged revision, only the newest is kept. It inherits `wasLive` from the oldest,
/// so that the deltas still add up. A tombstone below that revision is dropped as well, unless it hides a live version
/// in an older run.
final class Merge {
    /// A key counts as one more entry for each this many bytes, so that long keys do not prolong a step.
    private static final int KEY_BYTES_PER_ENTRY = 256;

    private final MergingCursor entries;
    private final IndexDirectory.NewRun output;
    private final long purgedRevision;
    private boolean started;

    /// The newest entry at or below the purged revision, until all older ones of its key have been read.
    private @Nullable KeyVersion pendingVersion;

    private EntryKey pendingKey = EntryKey.EMPTY;

    Merge(List<? extends Layer> inputs, IndexDirectory.NewRun output, long purgedRevision) {
        this.entries = new MergingCursor(inputs);
        this.output = output;
        this.purgedRevision = purgedRevision;
    }

    /// Reads up to `maxEntries` entries. Returns true once all are copied.
    boolean step(long maxEntries) throws IOException {
        if (!started) {
            entries.seek(new byte[0]);
            started = true;
        }
        for (long i = 0; i < maxEntries && entries.isValid(); i++) {
            i += entries.key().length() / KEY_BYTES_PER_ENTRY;
            copy(entries.key(), entries.version());
            entries.next();
        }
        if (entries.isValid()) {
            return false;
        }
        writePending();
        return true;
    }

    private void copy(EntryKey key, KeyVersion version) throws IOException {
        if (pendingVersion != null && key.isSameAs(pendingKey)) {
            pendingVersion = pendingVersion.withWasLive(version.wasLive());
            return;
        }
        writePending();
        if (version.main() > purgedRevision) {
            output.add(key, version);
        } else {
            pendingKey = key;
            pendingVersion = version;
        }
    }

    private void writePending() throws IOException {
        if (pendingVersion != null
                && (!pendingVersion.tombstone()
                        || pendingVersion.wasLive()
                        || pendingVersion.main() == purgedRevision)) {
            output.add(pendingKey, pendingVersion);
        }
        pendingVersion = null;
    }
}
