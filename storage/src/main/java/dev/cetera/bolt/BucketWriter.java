package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import org.jspecify.annotations.Nullable;

/// A writable bucket of a [WriteTx]. Confined to the transaction's thread.
public final class BucketWriter implements Bucket {
    private static final int MAX_KEY_BYTES = 32768;

    /// Far above etcd's request limit, yet small enough that a page with four such values fits in one write.
    private static final int MAX_VALUE_BYTES = 1 << 28;

    private final WriteTx tx;
    private final Tree tree;
    private final long sequence;

    BucketWriter(WriteTx tx, Tree tree, long sequence) {
        this.tx = tx;
        this.tree = tree;
        this.sequence = sequence;
    }

    @Override
    public byte @Nullable [] get(byte[] key) throws CorruptionException {
        tx.checkOpen();
        return tree.get(key);
    }

    @Override
    public Cursor cursor() {
        tx.checkOpen();
        return tree.cursor();
    }

    /// Sets a key's value. The arrays are not copied until the commit, so the caller must not modify them.
    ///
    /// @param key 1 to 32768 bytes
    /// @param value at most 256 MiB
    public void put(byte[] key, byte[] value) throws CorruptionException {
        tx.checkOpen();
        if (key.length == 0) {
            throw new IllegalArgumentException("key required");
        }
        if (key.length > MAX_KEY_BYTES) {
            throw new IllegalArgumentException("key too large");
        }
        if (value.length > MAX_VALUE_BYTES) {
            throw new IllegalArgumentException("value too large");
        }
        tree.put(key, value, 0);
    }

    /// Removes a key if it exists.
    public void delete(byte[] key) throws CorruptionException {
        tx.checkOpen();
        tree.delete(key);
    }

    /// Sets how full a split leaves this bucket's pages in this transaction, from 0.1 to 1.0. The default is 0.5. A
    /// high value suits append-only workloads.
    public void setFillPercent(double fraction) {
        tree.setFill(fraction);
    }

    Tree tree() {
        return tree;
    }

    boolean isModified() {
        return tree.isModified();
    }

    byte[] spill(Spill spill) throws CorruptionException {
        return tree.spillAsBucket(spill, sequence);
    }
}
