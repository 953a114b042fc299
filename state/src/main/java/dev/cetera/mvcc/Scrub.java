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
    private Revision next = new Revision(0, 0);

    public Scrub(Store store) {
        this.store = store;
        this.lastRevision = store.view().revision();
    }

    /// Verifies records until they amount to `bytes`.
    ///
    /// @return true if there is more to do
    /// @throws dev.cetera.disk.CorruptionException at a mismatch
    public boolean step(long bytes) throws IOException {
        next = store.withView(view -> verify(view, bytes));
        if (next.main() <= lastRevision) {
            return true;
        }
        try (var file = store.snapshot()) {
            var _ = file.verifyRows();
        }
        return false;
    }

    /// Returns the revision at which to continue.
    private Revision verify(View view, long bytes) throws IOException {
        try (var log = new RevisionLog(view, store, store.snapshot(), next)) {
            if (!log.isOf(view)) {
                return next;
            }
            for (long read = 0; log.next(); ) {
                if (read > 0 && read >= bytes) {
                    return new Revision(log.main(), log.sub());
                }
                read += RECORD_OVERHEAD_BYTES + log.stored().encoded().length;
            }
            return new Revision(Long.MAX_VALUE, 0);
        }
    }
}
