package dev.cetera.mvcc;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads which keys are attached to which leases, from the latest view of a store. Thread-safe.
public final class Attachments {
    private static final byte[] FIRST = {};
    private static final long MAX_PAGE_BYTES = 32 << 10;

    private final Store store;

    public Attachments(Store store) {
        this.store = store;
    }

    /// Returns, in order, the first keys at or after `from` that are attached to a lease: at least one if there is any,
    /// and at most `most`, or fewer if they are long.
    ///
    /// @param afterRevision keys that were last put at or before this revision are left out
    public List<byte[]> keys(long lease, long afterRevision, byte[] from, int most) throws IOException {
        return store.withView(view -> keys(view, view.revision(), lease, afterRevision, from, most));
    }

    /// Like `keys`, at a revision. Returns null once that revision is compacted.
    public @Nullable List<byte[]> keysAt(long revision, long lease, long afterRevision, byte[] from, int most)
            throws IOException {
        return store.<@Nullable List<byte[]>>withView(
                view -> view.refusal(revision) != null ? null : keys(view, revision, lease, afterRevision, from, most));
    }

    private static List<byte[]> keys(View view, long at, long lease, long afterRevision, byte[] from, int most)
            throws IOException {
        var keys = new ArrayList<byte[]>();
        var cursor = view.index().live(IndexKeys.attachment(lease, from), IndexKeys.attachmentsEnd(lease), at);
        long bytes = 0;
        while (keys.size() < most && bytes < MAX_PAGE_BYTES && cursor.next()) {
            if (cursor.version().main() > afterRevision) {
                keys.add(IndexKeys.strip(cursor.key(), IndexKeys.LEASE_PREFIX_BYTES));
                bytes += keys.getLast().length;
            }
        }
        return keys;
    }

    /// Returns the size of a lease's keys, in logarithmic time.
    public RangeSize size(long lease) throws IOException {
        return size(IndexKeys.attachment(lease, FIRST), IndexKeys.attachmentsEnd(lease));
    }

    /// Returns the size of the keys of all leases.
    public RangeSize size() throws IOException {
        return size(IndexKeys.attachment(0, FIRST), IndexKeys.attachmentsEnd(-1));
    }

    private RangeSize size(byte[] first, byte[] end) throws IOException {
        return store.withView(
                view -> RangeSize.of(view.index().count(first, end, view.revision()), IndexKeys.LEASE_PREFIX_BYTES));
    }
}
