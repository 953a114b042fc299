package dev.cetera.index;

import dev.cetera.disk.DiskFile;
import dev.cetera.scan.ScanMeter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// An immutable file of entries: a B-tree of [Block]s, followed by a [Footer]. Every block is verified when it is read
/// from the file. Thread-safe. When its reference count drops to zero, the file is closed and its blocks leave the
/// cache.
///
/// Long keys make blocks larger than the block size. The cache, cursors and the root hold only the abridged form of
/// such a block, and the stored one is read again for each search or comparison that needs it.
///
/// Blocks are read with `pread` into a cache, not mapped, so an I/O error is an exception and a slow read delays no
/// garbage collection.
final class Run implements Layer {
    /// An abridged key has this fraction of the block size, so that an abridged branch fits in the cache.
    private static final int HEAD_DIVISOR = 4;

    /// The number of a key's entries that a cursor steps over before it seeks.
    private static final int STEPS_BEFORE_SEEK = 8;
    private final IndexDirectory directory;
    private final long number;
    private final DiskFile file;
    private final Footer footer;
    private final Block root;
    private final AtomicInteger refCount = new AtomicInteger(1);

    /// Dropped with the file, because its memory then returns to the cache.
    private volatile @Nullable HashIndex hashIndex;

    /// Takes ownership of the file. The run starts with a reference count of one.
    Run(
            IndexDirectory directory,
            long number,
            DiskFile file,
            Footer footer,
            Block root,
            @Nullable HashIndex hashIndex) {
        this.hashIndex = hashIndex;
        this.directory = directory;
        this.number = number;
        this.file = file;
        this.footer = footer;
        this.root = truncateKeys(root, footer.root());
    }

    /// Reads a block, or returns null if it is unreadable or its checksum is wrong.
    static @Nullable Block read(DiskFile file, BlockPointer pointer) throws IOException {
        var bytes = new byte[pointer.length()];
        boolean isComplete = readFully(file, bytes, pointer.offset());
        var crc = new CRC32C();
        crc.update(bytes);
        return isComplete && (int) crc.getValue() == pointer.checksum() ? new Block(bytes) : null;
    }

    /// Returns false at the end of the file and at a disk error, which a rebuild can repair.
    static boolean readFully(DiskFile file, byte[] buffer, long offset) throws IOException {
        try {
            return file.read(ByteBuffer.wrap(buffer), offset) == buffer.length;
        } catch (FileSystemException _) {
            return false;
        }
    }

    long number() {
        return number;
    }

    Checkpoint.RunId id() {
        return new Checkpoint.RunId(number, footer.checksum());
    }

    DiskFile file() {
        return file;
    }

    Footer footer() {
        return footer;
    }

    /// Returns an upper bound on the number of keys.
    long maxKeys() {
        var hashes = hashIndex;
        return hashes == null ? footer.entries() : hashes.keyCount();
    }

    long fileBytes() {
        return footer.root().offset() + footer.root().length() + Footer.BYTES;
    }

    @Override
    public long minRevision() {
        return footer.root().minRevision();
    }

    @Override
    public long maxRevision() {
        return footer.root().maxRevision();
    }

    /// Returns whether every block in the file has the right checksum.
    boolean isIntact() throws IOException {
        return isIntact(footer.root());
    }

    /// Returns whether the blocks of [#lastPath] have the right checksum; for a small run, whether all have.
    boolean isAppendable() throws IOException {
        if (fileBytes() <= KeyIndex.VERIFIED_BYTES) {
            return isIntact();
        }
        var block = root;
        while (block != null && !block.isLeaf()) {
            block = read(file, block.child(block.count() - 1));
        }
        return block != null;
    }

    private boolean isIntact(BlockPointer pointer) throws IOException {
        var block = read(file, pointer);
        block = block == null ? null : truncateKeys(block, pointer);
        for (int i = 0; block != null && !block.isLeaf() && i < block.count(); i++) {
            if (!isIntact(block.child(i))) {
                return false;
            }
        }
        return block != null;
    }

    /// @param fillCache whether to add the block to the cache; scans do not
    private Block block(BlockPointer pointer, boolean fillCache) throws IOException {
        var block = directory.cache().get(this, pointer.offset());
        if (block == null) {
            block = truncateKeys(readStored(pointer), pointer);
            if (fillCache) {
                directory.cache().put(this, pointer, block);
            }
        }
        return block;
    }

    private Block readStored(BlockPointer pointer) throws IOException {
        var block = read(file, pointer);
        if (block == null) {
            throw directory.markDamaged(file.path(), pointer.offset());
        }
        return block;
    }

    private Block truncateKeys(Block block, BlockPointer pointer) {
        int blockBytes = directory.limits().blockBytes();
        return pointer.length() <= blockBytes ? block : block.truncateKeys(pointer, blockBytes / HEAD_DIVISOR);
    }

    /// Returns the form of a block that can be searched for a key. The caller must not retain it.
    private Block searchableBlock(Block block, byte[] key) throws IOException {
        var original = block.fullBlockFor(key.length);
        return original == null ? block : readStored(original);
    }

    /// Returns the blocks from the last leaf up to the root.
    List<Block> lastPath() throws IOException {
        var path = new ArrayList<>(List.of(root));
        for (var block = root; !block.isLeaf(); path.addFirst(block)) {
            block = block(block.child(block.count() - 1), false);
        }
        return path;
    }

    EntryKey key(Block block, int i) {
        var head = block.key(i);
        int length = block.isAbridged() ? block.keyLength(i) : head.length;
        var original = length == head.length ? null : block.fullBlockFor(length);
        return original == null
                ? EntryKey.of(head)
                : new EntryKey(head, length, () -> readStored(original).key(i));
    }

    @Override
    public @Nullable KeyVersion floor(byte[] key, long main, int sub) throws IOException {
        var hashes = hashIndex;
        if (hashes != null) {
            int location = hashes.find(BloomFilter.hash(key));
            if (location == HashIndex.ABSENT) {
                return null;
            }
            var leaf = location == HashIndex.UNKNOWN ? null : directory.cache().get(this, hashes.leafOffset(location));
            if (leaf != null && !leaf.isAbridged() && leaf.hasKeyAt(HashIndex.element(location), key)) {
                var newest = leaf.version(HashIndex.element(location));
                if (!newest.isAfter(main, sub)) {
                    return newest;
                }
            }
        }
        return searchTree(key, main, sub);
    }

    private @Nullable KeyVersion searchTree(byte[] key, long main, int sub) throws IOException {
        var block = searchableBlock(root, key);
        while (!block.isLeaf()) {
            var child = block.childIfMayContain(block.childFor(key, main, sub), key);
            if (child == null) {
                return null;
            }
            block = searchableBlock(block(child, true), key);
        }
        int i = block.ceiling(key, main, sub);
        if (i < block.count()) {
            return block.hasKeyAt(i, key) ? block.version(i) : null;
        }
        if (!block.hasKeyAt(i - 1, key)) {
            return null;
        }
        // The key's older revisions may continue in the next leaf.
        var cursor = new Cursor(Long.MAX_VALUE);
        cursor.seek(key, main, sub);
        return cursor.isValid() && cursor.key().isSameAs(EntryKey.of(key)) ? cursor.version() : null;
    }

    @Override
    public void count(byte @Nullable [] first, byte @Nullable [] end, long revision, KeyCount total)
            throws IOException {
        if (first == null && end == null && maxRevision() <= revision) {
            total.add(footer.root().delta(), footer.root().deltaBytes());
        } else {
            count(root, first, end, revision, total);
        }
    }

    private void count(Block block, byte @Nullable [] first, byte @Nullable [] end, long revision, KeyCount total)
            throws IOException {
        if (block.isLeaf()) {
            int endIndex = end == null ? block.count() : position(block, end);
            for (int i = first == null ? 0 : position(block, first); i < endIndex; i++) {
                block.count(i, revision, total);
            }
            return;
        }
        int start = first == null ? 0 : position(block, first);
        int endIndex = end == null ? block.count() - 1 : position(block, end);
        for (int i = start; i <= endIndex; i++) {
            var child = block.child(i);
            var childFirst = i == start ? first : null;
            var childEnd = i == endIndex ? end : null;
            boolean isFullyCovered = childFirst == null && childEnd == null;
            if (isFullyCovered && child.maxRevision() <= revision) {
                total.add(child.delta(), child.deltaBytes());
            } else if (child.minRevision() <= revision) {
                ScanMeter.charge(isFullyCovered ? ScanMeter.BLOCK : 1);
                count(block(child, !isFullyCovered), childFirst, childEnd, revision, total);
            }
        }
    }

    private int position(Block block, byte[] key) throws IOException {
        return position(block, key, Long.MAX_VALUE, Integer.MAX_VALUE);
    }

    /// Returns a leaf's first element at or after a position, or the child of a branch that contains the position.
    private int position(Block block, byte[] key, long main, int sub) throws IOException {
        var searchBlock = searchableBlock(block, key);
        return block.isLeaf() ? searchBlock.ceiling(key, main, sub) : searchBlock.childFor(key, main, sub);
    }

    @Override
    public LayerCursor cursor(long revision) {
        return new Cursor(revision);
    }

    void retain() {
        refCount.incrementAndGet();
    }

    void release() {
        if (refCount.decrementAndGet() == 0) {
            directory.cache().removeAll(this);
            directory.releaseHashIndex(hashIndex);
            hashIndex = null;
            try {
                file.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private final class Cursor extends LayerCursor {
        /// Subtrees with only newer entries are skipped.
        private final long revision;

        /// The blocks from the root to the current leaf, and the position in each.
        private Block[] path = {root};

        private int[] positions = {0};

        /// In a backward scan, the key of the entry at the position, which precedes the current key; null at the start.
        private @Nullable EntryKey precedingKey;

        Cursor(long revision) {
            this.revision = revision;
        }

        @Override
        boolean isInMemory() {
            return false;
        }

        @Override
        void seek(byte[] target, long main, int sub) throws IOException {
            descendTo(target, main, sub);
            load(true);
        }

        private void descendTo(byte[] target, long main, int sub) throws IOException {
            for (int depth = 0; ; depth++) {
                positions[depth] = position(path[depth], target, main, sub);
                if (path[depth].isLeaf()) {
                    return;
                }
                descend(depth, true);
            }
        }

        @Override
        void seekBefore(byte[] end) throws IOException {
            descendTo(end, Long.MAX_VALUE, Integer.MAX_VALUE);
            stepBack();
            previousKey();
        }

        @Override
        void previousKey() throws IOException {
            var key = precedingKey;
            if (key == null) {
                invalidate();
                return;
            }
            int steps = 0;
            do {
                if (++steps > STEPS_BEFORE_SEEK) {
                    seek(key.bytes());
                }
                moveTo(key, path[path.length - 1].version(positions[path.length - 1]));
                stepBack();
            } while (precedingKey != null && precedingKey.isSameAs(key));
        }

        /// Moves the position to the previous entry.
        private void stepBack() throws IOException {
            int leaf = path.length - 1;
            int depth = leaf;
            while (positions[depth] == 0) {
                if (depth-- == 0) {
                    precedingKey = null;
                    return;
                }
            }
            positions[depth]--;
            while (depth < leaf) {
                descend(depth++, false);
                positions[depth] = path[depth].count() - 1;
            }
            precedingKey = Run.this.key(path[leaf], positions[leaf]);
        }

        @Override
        void next() throws IOException {
            positions[path.length - 1]++;
            load(false);
        }

        @Override
        boolean nextKey() throws IOException {
            int leaf = path.length - 1;
            var current = key();
            int first = positions[leaf];
            positions[leaf] = path[leaf].skipVersions(first);
            boolean mayContinue = positions[leaf] == path[leaf].count() || path[leaf].isAbridged();
            if (!mayContinue || positions[leaf] - first < STEPS_BEFORE_SEEK) {
                load(false);
            }
            if (mayContinue && isOn(current)) {
                ScanMeter.charge(ScanMeter.LOOKUP);
                seek(current.bytes(), -1, 0);
                return true;
            }
            return false;
        }

        /// Loads the entry at the current position, or the first one of the next leaf if this leaf is exhausted.
        private void load(boolean fillCache) throws IOException {
            int leaf = path.length - 1;
            int depth = leaf;
            while (depth < leaf || positions[leaf] >= path[leaf].count()) {
                if (positions[depth] >= path[depth].count()) {
                    if (depth == 0) {
                        invalidate();
                        return;
                    }
                    positions[--depth]++;
                } else if (maxRevision() > revision
                        && path[depth].child(positions[depth]).minRevision() > revision) {
                    positions[depth]++;
                } else {
                    descend(depth++, fillCache);
                }
            }
            moveTo(Run.this.key(path[leaf], positions[leaf]), path[leaf].version(positions[leaf]));
        }

        private void descend(int depth, boolean fillCache) throws IOException {
            if (depth + 1 == path.length) {
                path = Arrays.copyOf(path, depth + 2);
                positions = Arrays.copyOf(positions, depth + 2);
            }
            path[depth + 1] = block(path[depth].child(positions[depth]), fillCache);
            positions[depth + 1] = 0;
        }
    }
}
