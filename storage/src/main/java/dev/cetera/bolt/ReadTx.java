package dev.cetera.bolt;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.cetera.disk.CorruptionException;
import java.io.Closeable;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// A read transaction: a view of the file as of one commit. Any number of threads may read through it concurrently, but
/// all must finish before it is closed. It stays valid while the file grows and after [Bolt#close], which completes
/// only when the last transaction is closed. The pages that it sees are not reused until then; all others are.
public final class ReadTx implements Tx, Closeable {
    private final CommitVersion version;
    private final AtomicBoolean closed = new AtomicBoolean();

    /// Takes ownership of one reference to the version.
    ReadTx(CommitVersion version) {
        this.version = version;
    }

    void checkOpen() {
        if (closed.get()) {
            throw new IllegalStateException("the transaction is closed");
        }
    }

    @Override
    public @Nullable Bucket bucket(byte[] name) throws CorruptionException {
        checkOpen();
        return bucket(version.pages(), name);
    }

    /// Like [#bucket(byte[])], but for scattered reads: a page that is not in memory is read without readahead.
    public @Nullable Bucket bucketForLookups(byte[] name) throws CorruptionException {
        checkOpen();
        return bucket(version.lookupPages(), name);
    }

    private @Nullable Bucket bucket(Pages pages, byte[] name) throws CorruptionException {
        var root = bucketRoot(pages, version.meta(), name);
        return root == null ? null : new ReadBucket(this, pages, root);
    }

    /// Returns the root page of the named bucket, or null if it does not exist. The root bucket must hold only buckets.
    static @Nullable Page bucketRoot(Pages pages, Meta meta, byte[] name) throws CorruptionException {
        var leaf = (Page) Elements.findLeaf(pages.page(meta.root()), pages, name);
        int i = leaf.find(name);
        if (i >= 0 && !leaf.isBucket(i)) {
            throw pages.corrupt(-1, "found a value instead of bucket " + displayName(name));
        }
        return i < 0 ? null : leaf.bucket(i);
    }

    @Override
    public List<byte[]> buckets() throws CorruptionException {
        checkOpen();
        return bucketNames(version);
    }

    /// Returns the names of the top-level buckets. Rejects names that are out of order, because a lookup could miss
    /// them.
    static List<byte[]> bucketNames(CommitVersion version) throws CorruptionException {
        var names = new ArrayList<byte[]>();
        var pages = version.pages();
        var cursor = new Cursor(pages.page(version.meta().root()), pages);
        while (cursor.next()) {
            if (cursor.isBucket()) {
                byte[] name = cursor.key();
                if (!names.isEmpty() && Arrays.compareUnsigned(names.getLast(), name) >= 0) {
                    throw pages.corrupt(
                            -1,
                            "bucket " + displayName(name) + " is out of order after bucket "
                                    + displayName(names.getLast()));
                }
                names.add(name);
            }
        }
        return names;
    }

    static String displayName(byte[] name) {
        return new String(name, ISO_8859_1);
    }

    @Override
    public long txid() {
        return version.meta().txid();
    }

    @Override
    public List<String> check() throws CorruptionException {
        checkOpen();
        return Checker.check(version.pages(), version.meta(), storedFreePages());
    }

    /// Returns the pages that the commit's freelist or page map declares unused, or null if it has neither.
    private long @Nullable [] storedFreePages() throws CorruptionException {
        var meta = version.meta();
        if (meta.freelist() != Meta.NO_FREELIST) {
            return FreelistPage.read(version.pages(), meta.freelist());
        }
        var map = PageMap.read(version.pages(), meta);
        return map.exists() ? map.unreachable(meta).stream().asLongStream().toArray() : null;
    }

    /// Returns the [annotation][WriteTx#annotate] of this commit, which is empty if it has none.
    public ByteBuffer annotation() {
        return version.meta().annotation().duplicate();
    }

    /// Begins another transaction on the same commit. The caller must close it.
    public ReadTx duplicate() {
        checkOpen();
        version.retain();
        return new ReadTx(version);
    }

    /// Returns the size of the freed pages that this commit sees and no later one with a reader does, as of the
    /// start of the last write transaction. Returns 0 once the [Bolt] is closed.
    public long heldBytes() {
        return version.heldBytes();
    }

    /// Returns whether the [Bolt] is closed, so that only its readers keep the file open.
    public boolean isDatabaseClosed() {
        return version.mapping().isDatabaseClosed();
    }

    /// Returns the path under which the file was opened.
    public Path path() {
        return version.pages().file();
    }

    /// Returns the size of a copy in bytes: the page size times the high-water mark.
    public long size() {
        return version.meta().bytes();
    }

    /// Reads a chunk of a copy of the database as of this transaction. The copy is a complete bolt file of [#size]
    /// bytes, in the format of bbolt's `Tx.WriteTo`. Reading in chunks lets the caller apply backpressure.
    ///
    /// @return the number of bytes read, which is `length` unless the copy ends first, or -1 at the end
    public int readCopy(long position, byte[] destination, int offset, int length) {
        return readCopy(position, ByteBuffer.wrap(destination, offset, length), false);
    }

    /// Like [#readCopy(long,byte\[\],int,int)], into the remaining space of a buffer. Free pages may differ between two
    /// reads.
    ///
    /// @param keepAnnotation whether the copy keeps the commit's annotation and page map
    public int readCopy(long position, ByteBuffer destination, boolean keepAnnotation) {
        checkOpen();
        if (position >= size()) {
            return -1;
        }
        int readLength = (int) Math.min(destination.remaining(), size() - position);
        int metaLength = 0;
        long metaBytes = Pages.FIRST_DATA_PAGE * version.meta().pageSize();
        if (position < metaBytes) {
            metaLength = (int) Math.min(readLength, metaBytes - position);
            destination.put(metaPages(keepAnnotation).slice((int) position, metaLength));
        }
        MemorySegment.copy(
                version.pages().map(),
                position + metaLength,
                MemorySegment.ofBuffer(destination),
                0,
                readLength - metaLength);
        destination.position(destination.position() + readLength - metaLength);
        return readLength;
    }

    /// Returns the meta pages of a copy. Page 0 holds the current meta, and page 1 the same with a lower txid.
    private ByteBuffer metaPages(boolean keepAnnotation) {
        var meta = version.meta();
        var buffer = ByteBuffer.allocate(2 * meta.pageSize());
        (keepAnnotation ? meta : meta.forCopy(meta.txid())).encode(buffer, 0);
        meta.forCopy(meta.txid() - 1).encode(buffer.slice(meta.pageSize(), meta.pageSize()), 1);
        return buffer;
    }

    /// Returns the size of the copy that begins with these bytes, or 0 if they hold no meta.
    public static long sizeOfCopy(ByteBuffer head) {
        return Meta.decode(head.slice(), 0) instanceof Meta.Decoded.Valid(var meta) ? meta.bytes() : 0;
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            version.release();
        }
    }
}
