package dev.cetera.node.request;

import dev.cetera.api.Refusal;
import dev.cetera.lease.PagedKeys;
import dev.cetera.mvcc.Attachments;
import dev.cetera.mvcc.Store;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.Callback;
import dev.cetera.node.StreamedRange;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;

/// The keys of a lease at one revision, read from the key index in pages. It holds nothing between two pages, and ends
/// early if that revision is compacted. As a [StreamedRange], the encoded form of each element is the bare key.
///
/// Thread-safe, but chunks must be requested one at a time.
final class LeaseKeys implements StreamedRange, Iterable<byte[]> {
    private static final int KEYS_PER_PAGE = 4096;

    private final Attachments attachments;
    private final BlockingExecutor executor;
    private final long leaseId;
    private final long grantRevision;
    private final long revision;
    private final long keyCount;
    private final long bytes;

    /// The first key of the next chunk.
    private volatile byte[] nextKey = {};

    private volatile boolean closed;

    /// Measures the keys at the latest revision, which reads all of them.
    LeaseKeys(Store store, BlockingExecutor executor, long leaseId, long grantRevision) {
        this.attachments = new Attachments(store);
        this.executor = executor;
        this.leaseId = leaseId;
        this.grantRevision = grantRevision;
        this.revision = store.view().revision();
        long count = 0;
        long size = 0;
        for (var key : this) {
            count++;
            size += KeyValue.repeatedFieldBytes(key.length);
        }
        this.keyCount = count;
        this.bytes = size;
    }

    long revision() {
        return revision;
    }

    @Override
    public Iterator<byte[]> iterator() {
        return new PagedKeys(this::readPage);
    }

    private List<byte[]> readPage(byte[] firstKey) {
        try {
            var keys = attachments.keysAt(revision, leaseId, grantRevision, firstKey, KEYS_PER_PAGE);
            return keys == null ? List.of() : keys;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public long kvCount() {
        return keyCount;
    }

    @Override
    public long bytes() {
        return bytes;
    }

    /// Reads one page, whatever size is asked for.
    @Override
    public void readNext(long requestedBytes, Callback<List<KeyValue>> callback) {
        executor.submit(callback, () -> {
            var keys = closed ? List.<byte[]>of() : readPage(nextKey);
            if (!keys.isEmpty()) {
                nextKey = Arrays.copyOf(keys.getLast(), keys.getLast().length + 1);
            }
            callback.onSuccess(keys.stream().map(KeyValue::of).toList());
        });
    }

    @Override
    public void readAll(Callback<List<KeyValue>> callback) {
        executor.runInline(callback, () -> {
            var keys = new ArrayList<KeyValue>();
            forEach(key -> keys.add(KeyValue.of(key)));
            if (keys.size() == keyCount) {
                callback.onSuccess(keys);
            } else {
                callback.onError(Refusal.COMPACTED);
            }
        });
    }

    @Override
    public void close() {
        closed = true;
    }
}
