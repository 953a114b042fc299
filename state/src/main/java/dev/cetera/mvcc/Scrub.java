package dev.cetera.mvcc;

import java.io.IOException;

/// One pass that verifies the checksums of the whole backend, in steps. It holds nothing between steps, and ends at the
/// revision at which it began. Confined to one thread at a time.
public final class Scrub {
    /// What a record costs beyond its size, mainly for the index lookup.
    private static final long RECORD_OVERHEAD_BYTES = 256;

    private final Store store;
    private final long lastRevision;
    private long nextRevision;

    public Scrub(Store store) {
        this.store = store;
        this.lastRevision = store.view().revision();
    }

    /// Verifies whole revisions until they amount to `bytes`.
    ///
    /// @return true if there is more to do
    /// @throws dev.cetera.disk.CorruptionException at a mismatch
    public boolean step(long bytes) throws IOException {
        nextRevision = store.withView(view -> verify(view, bytes));
        if (nextRevision <= lastRevision) {
            return true;
        }
        try (var file = store.snapshot()) {
            var _ = file.verifyRows();
        }
        return false;
    }

    /// Returns the revision at which to continue.
    private long verify(View view, long bytes) throws IOException {
        try (var log = new RevisionLog(view, store, nextRevision)) {
            if (!log.isOf(view)) {
                return nextRevision;
            }
            long read = 0;
            for (long main = -1; log.next(); main = log.main()) {
                if (read >= bytes && main >= 0 && log.main() != main) {
                    return log.main();
                }
                read += RECORD_OVERHEAD_BYTES + log.stored().encoded().length;
            }
            return Long.MAX_VALUE;
        }
    }
}
