package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// A write transaction. No other can begin until it ends with [#commit] or [#rollback]. Confined to one thread at a
/// time.
public final class WriteTx implements Tx, AutoCloseable {
    public static final int MAX_ANNOTATION_BYTES = 400;

    private final Bolt bolt;
    private final CommitVersion base;
    private final TreeMap<byte[], BucketWriter> writers = new TreeMap<>(Arrays::compareUnsigned);
    private final Spill spill;

    /// The version that holds the unmodified pages: the base, or the unpublished result of [#writeAhead].
    private CommitVersion current;

    private @Nullable Tree rootTree;
    private ByteBuffer annotation = Meta.NO_ANNOTATION;
    private boolean open = true;

    /// Takes ownership of one reference to the version.
    WriteTx(Bolt bolt, CommitVersion base, Spill spill) {
        this.bolt = bolt;
        this.base = base;
        this.current = base;
        this.spill = spill;
    }

    void checkOpen() {
        if (!open) {
            throw new IllegalStateException("the transaction is closed");
        }
    }

    CommitVersion base() {
        return base;
    }

    @Override
    public @Nullable BucketWriter bucket(byte[] name) throws CorruptionException {
        checkOpen();
        return writer(name);
    }

    private @Nullable BucketWriter writer(byte[] name) throws CorruptionException {
        var writer = writers.get(name);
        if (writer == null) {
            var root = ReadTx.bucketRoot(current.lookupPages(), current.meta(), name);
            if (root == null) {
                return null;
            }
            writer = new BucketWriter(this, new Tree(current.lookupPages(), root), sequence(name));
            writers.put(name.clone(), writer);
        }
        return writer;
    }

    private long sequence(byte[] name) throws CorruptionException {
        var leaf = (Page) Elements.findLeaf(current.pages().page(current.meta().root()), current.pages(), name);
        return leaf.bucketSequence(leaf.find(name));
    }

    /// Returns the named bucket, creating it if it does not exist.
    public BucketWriter createBucket(byte[] name) throws CorruptionException {
        if (name.length == 0) {
            throw new IllegalArgumentException("bucket name required");
        }
        var writer = bucket(name);
        if (writer == null) {
            writer = new BucketWriter(this, new Tree(current.pages()), 0);
            writers.put(name.clone(), writer);
        }
        return writer;
    }

    @Override
    public List<byte[]> buckets() throws CorruptionException {
        checkOpen();
        return List.copyOf(bucketNames());
    }

    /// Returns the names of all buckets, including those created in this transaction.
    NavigableSet<byte[]> bucketNames() throws CorruptionException {
        var names = new TreeSet<byte[]>(Arrays::compareUnsigned);
        names.addAll(ReadTx.bucketNames(current));
        names.addAll(writers.keySet());
        return names;
    }

    @Override
    public long txid() {
        return base.meta().txid() + 1;
    }

    /// Stores a few bytes atomically with this commit, outside all buckets. They describe this commit alone: a later
    /// commit that changes data, by this class or by bbolt, drops them unless it sets them again, and so does a
    /// copy made by [ReadTx#readCopy].
    public void annotate(ByteBuffer bytes) {
        if (bytes.remaining() > MAX_ANNOTATION_BYTES) {
            throw new IllegalArgumentException("annotation too large");
        }
        annotation = bytes.slice().asReadOnlyBuffer();
    }

    ByteBuffer annotation() {
        return annotation;
    }

    /// Checks the base commit against the in-memory freelist.
    @Override
    public List<String> check() throws CorruptionException {
        checkOpen();
        return Checker.check(base.pages(), base.meta(), bolt.freelistPageIds());
    }

    /// Returns the tree of the root bucket, which holds the top-level buckets.
    Tree rootTree() throws CorruptionException {
        if (rootTree == null) {
            rootTree = new Tree(
                    current.pages(), current.pages().page(current.meta().root()));
        }
        return rootTree;
    }

    /// Returns the tree of a bucket listed by [#bucketNames].
    Tree tree(byte[] name) throws CorruptionException {
        var writer = writer(name);
        if (writer == null) {
            throw current.pages().corrupt(-1, "bucket " + ReadTx.displayName(name) + " is listed but cannot be found");
        }
        return writer.tree();
    }

    /// Writes the changes so far to pages that no commit refers to, and drops them from memory. They become visible and
    /// durable only with [#commit]. Writers of buckets that were obtained before are invalid afterward.
    ///
    /// After an error the transaction is rolled back, with the same consequences as for [#commit].
    public void writeAhead() throws IOException {
        checkOpen();
        CommitVersion next = null;
        try {
            next = bolt.writeAhead(this, spill);
        } finally {
            if (next == null) {
                rollback();
            }
        }
        releaseCurrent();
        current = next;
        writers.clear();
        rootTree = null;
    }

    /// Begins a read transaction on the state at the last [#writeAhead]. It must be closed before this one ends.
    public ReadTx readUncommitted() {
        checkOpen();
        current.retain();
        return new ReadTx(current);
    }

    CommitVersion current() {
        return current;
    }

    boolean hasWrittenAhead() {
        return !current.equals(base);
    }

    private void releaseCurrent() {
        if (hasWrittenAhead()) {
            current.release();
        }
    }

    /// Commits all changes atomically and durably. After an error before the first sync, such as a full disk, the
    /// database is unchanged and stays usable. After a later error it is unknown which state is on disk, and the
    /// [Bolt] rejects further writes.
    public void commit() throws IOException {
        checkOpen();
        open = false;
        try {
            bolt.commit(this, spill);
        } finally {
            releaseCurrent();
            bolt.endWrite(base);
        }
    }

    /// Spills the modified buckets.
    ///
    /// @return the ID of the root bucket's root page
    long layOut() throws CorruptionException {
        var buckets = rootTree();
        for (Map.Entry<byte[], BucketWriter> entry : writers.entrySet()) {
            if (entry.getValue().isModified()) {
                buckets.put(entry.getKey(), entry.getValue().spill(spill), Page.BUCKET_FLAG);
            }
        }
        return buckets.isModified() ? buckets.spill(spill) : current.meta().root();
    }

    /// Discards all changes. Does nothing after [#commit].
    public void rollback() {
        if (open) {
            open = false;
            bolt.rollBack(spill);
            releaseCurrent();
            bolt.endWrite(base);
        }
    }

    /// Rolls back unless committed.
    @Override
    public void close() {
        rollback();
    }
}
