package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.Arrays;

/// A mutable leaf page, with keys, values and bucket flags. Confined to its transaction.
final class LeafNode extends Node {
    private static final byte[] NO_VALUE = {};

    /// Each is a `byte[]` that was put, or a `MemorySegment` in the page that this node replaces. No commit overwrites
    /// that page before the transaction ends.
    private Object[] values;

    private byte[] flags;

    /// Creates an empty leaf.
    LeafNode() {
        super(0, 0, 8);
        values = new Object[8];
        flags = new byte[8];
    }

    LeafNode(Page page, long pageId) throws CorruptionException {
        super(pageId, pageId == 0 ? 0 : page.pageCount(), page.count() + 8);
        values = new Object[keys.length];
        flags = new byte[keys.length];
        count = page.count();
        for (int i = 0; i < count; i++) {
            keys[i] = page.key(i);
            values[i] = page.mappedValue(i);
            flags[i] = (byte) (page.isBucket(i) ? Page.BUCKET_FLAG : 0);
        }
    }

    @Override
    public boolean isLeaf() {
        return true;
    }

    @Override
    public byte[] value(int i) {
        return values[i] instanceof MemorySegment mapped ? mapped.toArray(ValueLayout.JAVA_BYTE) : (byte[]) values[i];
    }

    int valueLength(int i) {
        return values[i] instanceof MemorySegment mapped ? (int) mapped.byteSize() : ((byte[]) values[i]).length;
    }

    /// Copies the i-th value to an index of a buffer.
    void copyValue(int i, ByteBuffer out, int index) {
        if (values[i] instanceof MemorySegment mapped) {
            out.put(index, mapped.asByteBuffer(), 0, valueLength(i));
        } else {
            out.put(index, (byte[]) values[i]);
        }
    }

    @Override
    public boolean isBucket(int i) {
        return flags[i] == Page.BUCKET_FLAG;
    }

    @Override
    public Elements child(int i, Pages pages) {
        throw new IllegalStateException("a leaf has no children");
    }

    @Override
    long elementBytes(int i) {
        return (long) Page.ELEMENT_BYTES + keys[i].length + valueLength(i);
    }

    @Override
    int minKeys() {
        return 1;
    }

    boolean hasBuckets() {
        for (int i = 0; i < count; i++) {
            if (isBucket(i)) {
                return true;
            }
        }
        return false;
    }

    /// Sets a key to a value, or to a bucket header if `flag` is set. A value and a bucket cannot replace each other.
    void put(byte[] key, byte[] value, int flag) {
        int index = find(key);
        if (index >= 0) {
            if (flags[index] != flag) {
                throw new IllegalArgumentException("incompatible value");
            }
            values[index] = value;
            return;
        }
        index = -index - 1;
        reserve(count + 1);
        System.arraycopy(keys, index, keys, index + 1, count - index);
        System.arraycopy(values, index, values, index + 1, count - index);
        System.arraycopy(flags, index, flags, index + 1, count - index);
        keys[index] = key;
        values[index] = value;
        flags[index] = (byte) flag;
        count++;
    }

    @Override
    void remove(int i) {
        count--;
        System.arraycopy(keys, i + 1, keys, i, count - i);
        System.arraycopy(values, i + 1, values, i, count - i);
        System.arraycopy(flags, i + 1, flags, i, count - i);
        // Drop the reference, which would otherwise keep the value alive until the commit.
        values[count] = NO_VALUE;
        unbalanced = true;
    }

    @Override
    void append(Node sibling, Pages pages) throws CorruptionException {
        if (!(sibling instanceof LeafNode leaf)) {
            throw pages.corrupt(sibling.pageId * pages.pageSize(), "a leaf page has a branch sibling");
        }
        reserve(count + leaf.count);
        System.arraycopy(leaf.keys, 0, keys, count, leaf.count);
        System.arraycopy(leaf.values, 0, values, count, leaf.count);
        System.arraycopy(leaf.flags, 0, flags, count, leaf.count);
        count += leaf.count;
    }

    private void reserve(int minCapacity) {
        if (minCapacity > keys.length) {
            int capacity = grownCapacity(minCapacity);
            keys = Arrays.copyOf(keys, capacity);
            values = Arrays.copyOf(values, capacity);
            flags = Arrays.copyOf(flags, capacity);
        }
    }
}
