package dev.cetera.mvcc;

import dev.cetera.schema.Revision;
import java.io.IOException;

/// One pass that verifies the checksums of the whole backend, in steps. It holds nothing between steps, and ends at the
/// revision at which it began. Confined to one thread at a time.
public final class Scrub {
    /// What a record costs beyond its size, mainly for the index lookup.
    private static final long RECORD_OVERHEAD_BYTES = 256;

    private final Store store;
    private final long lastRevision;
    private Revision nextRevision = new Revision(0, 0);

    public Scrub(Store store) {
        this.store = store;
        this.lastRevision = store.view().revision();
    }

    /// Verifies records until they amount to `maxBytes`.
    ///
    /// @return true if there is more to do
    /// @throws dev.cetera.disk.CorruptionException at a mismatch
    public boolean step(long maxBytes) throws IOException {
        nextRevision = store.withView(view -> verify(view, maxBytes));
        if (nextRevision.main() <= lastRevision) {
            return true;
        }
        try (var snapshot = store.snapshot()) {
            var _ = snapshot.verifyRows();
        }
        return false;
    }

    /// Returns the revision at which to continue.
    private Revision verify(View view, long maxBytes) throws IOException {
        try (var log = new RevisionLog(view, store, store.snapshot(), nextRevision)) {
            if (!log.isOf(view)) {
                return nextRevision;
            }
            for (long readBytes = 0; log.next(); ) {
                if (readBytes > 0 && readBytes >= maxBytes) {
                    return new Revision(log.main(), log.sub());
                }
                readBytes += RECORD_OVERHEAD_BYTES + log.storedKv().encoded().length;
            }
            return new Revision(Long.MAX_VALUE, 0);
        }
    }
}
