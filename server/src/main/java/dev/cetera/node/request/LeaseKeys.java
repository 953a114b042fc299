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
    private final BlockingExecutor work;
    private final long lease;
    private final long grantRevision;
    private final long revision;
    private final long number;
    private final long bytes;

    /// The first key of the next chunk.
    private volatile byte[] from = {};

    private volatile boolean closed;

    /// Measures the keys at the latest revision, which reads all of them.
    LeaseKeys(Store store, BlockingExecutor work, long lease, long grantRevision) {
        this.attachments = new Attachments(store);
        this.work = work;
        this.lease = lease;
        this.grantRevision = grantRevision;
        this.revision = store.view().revision();
        long count = 0;
        long size = 0;
        for (var key : this) {
            count++;
            size += KeyValue.listedBytes(key.length);
        }
        this.number = count;
        this.bytes = size;
    }

    long revision() {
        return revision;
    }

    @Override
    public Iterator<byte[]> iterator() {
        return new PagedKeys(this::page);
    }

    private List<byte[]> page(byte[] first) {
        try {
            var keys = attachments.keysAt(revision, lease, grantRevision, first, KEYS_PER_PAGE);
            return keys == null ? List.of() : keys;
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    @Override
    public long number() {
        return number;
    }

    @Override
    public long bytes() {
        return bytes;
    }

    /// Reads one page, whatever size is asked for.
    @Override
    public void next(long wantedBytes, Callback<List<KeyValue>> callback) {
        work.later(callback, () -> {
            var keys = closed ? List.<byte[]>of() : page(from);
            if (!keys.isEmpty()) {
                from = Arrays.copyOf(keys.getLast(), keys.getLast().length + 1);
            }
            callback.done(keys.stream().map(KeyValue::of).toList());
        });
    }

    @Override
    public void all(Callback<List<KeyValue>> callback) {
        work.now(callback, () -> {
            var keys = new ArrayList<KeyValue>();
            forEach(key -> keys.add(KeyValue.of(key)));
            if (keys.size() == number) {
                callback.done(keys);
            } else {
                callback.refused(Refusal.COMPACTED);
            }
        });
    }

    @Override
    public void close() {
        closed = true;
    }
}
