package dev.cetera.mvcc;

import dev.cetera.index.load.IndexKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads which keys are attached to which leases, from the latest view of a store. Thread-safe.
public final class Attachments {
    private static final byte[] FIRST_KEY = {};
    private static final long MAX_PAGE_BYTES = 32 << 10;

    private final Store store;

    public Attachments(Store store) {
        this.store = store;
    }

    /// Returns, in order, the first keys at or after `from` that are attached to a lease: at least one if there is any,
    /// and at most `maxKeys`, or fewer if they are long.
    ///
    /// @param afterRevision keys that were last put at or before this revision are left out
    public List<byte[]> keys(long leaseId, long afterRevision, byte[] from, int maxKeys) throws IOException {
        return store.withView(view -> keys(view, view.revision(), leaseId, afterRevision, from, maxKeys));
    }

    /// Like `keys`, at a revision. Returns null once that revision is compacted.
    public @Nullable List<byte[]> keysAt(long revision, long leaseId, long afterRevision, byte[] from, int maxKeys)
            throws IOException {
        return store.<@Nullable List<byte[]>>withView(view -> view.checkRevision(revision) != null
                ? null
                : keys(view, revision, leaseId, afterRevision, from, maxKeys));
    }

    private static List<byte[]> keys(
            View view, long revision, long leaseId, long afterRevision, byte[] from, int maxKeys) throws IOException {
        var keys = new ArrayList<byte[]>();
        var cursor =
                view.index().liveKeys(IndexKeys.attachment(leaseId, from), IndexKeys.attachmentsEnd(leaseId), revision);
        long bytes = 0;
        while (keys.size() < maxKeys && bytes < MAX_PAGE_BYTES && cursor.next()) {
            if (cursor.version().main() > afterRevision) {
                keys.add(IndexKeys.stripPrefix(cursor.key(), IndexKeys.LEASE_PREFIX_BYTES));
                bytes += keys.getLast().length;
            }
        }
        return keys;
    }

    /// Returns the size of a lease's keys, in logarithmic time.
    public RangeSize size(long leaseId) throws IOException {
        return size(IndexKeys.attachment(leaseId, FIRST_KEY), IndexKeys.attachmentsEnd(leaseId));
    }

    /// Returns the size of the keys of all leases.
    public RangeSize size() throws IOException {
        return size(IndexKeys.attachment(0, FIRST_KEY), IndexKeys.attachmentsEnd(-1));
    }

    private RangeSize size(byte[] first, byte[] end) throws IOException {
        return store.withView(
                view -> RangeSize.of(view.index().count(first, end, view.revision()), IndexKeys.LEASE_PREFIX_BYTES));
    }
}
