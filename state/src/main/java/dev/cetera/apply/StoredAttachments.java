package dev.cetera.apply;

import dev.cetera.lease.AttachedKeys;
import dev.cetera.mvcc.Attachments;
import dev.cetera.mvcc.Store;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/// Gives the lessor the keys that the store's index has for each lease. Thread-safe.
final class StoredAttachments implements AttachedKeys {
    private final Store store;
    private final Attachments attachments;

    StoredAttachments(Store store) {
        this.store = store;
        this.attachments = new Attachments(store);
    }

    @Override
    public long revision() {
        return store.view().revision();
    }

    @Override
    public List<byte[]> keys(long lease, long afterRevision, byte[] from, int maxKeys) {
        try {
            return attachments.keys(lease, afterRevision, from, maxKeys);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public long count(long lease) {
        try {
            return attachments.size(lease).keys();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
