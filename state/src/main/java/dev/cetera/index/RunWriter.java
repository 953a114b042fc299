package dev.cetera.index;

import dev.cetera.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Writes the file of a [Run] from entries in index order, children before parents. It holds one block per level in
/// memory. Confined to one thread at a time.
final class RunWriter {
    private static final int BUFFER_BYTES = 128 << 10;

    /// The most unsynced data. A longer sync would delay the WAL's.
    private static final long SYNC_BYTES = 4 << 20;

    /// A position in index order.
    record Position(EntryKey key, long main, int sub) {}

    /// The open block of one level of the tree.
    private static final class Level {
        final BlockBuilder builder;
        Position separator = new Position(EntryKey.EMPTY, Long.MAX_VALUE, Integer.MAX_VALUE);

        Level(int kind) {
            builder = new BlockBuilder(kind);
        }

        void addChild(EntryKey key, ByteWriter element, BlockPointer child) {
            builder.add(key, element, child.delta(), child.deltaBytes(), child.minRevision(), child.maxRevision());
        }
    }

    private final DiskFile file;
    private final int blockBytes;
    private final @Nullable HashIndex hashIndex;
    private final List<Level> levels = new ArrayList<>(List.of(new Level(Block.LEAF)));
    private ByteWriter buffer = new ByteWriter();
    private final ByteWriter body = new ByteWriter();

    /// The hashes of the distinct keys in the open leaf.
    private int[] hashes = new int[64];

    private int hashCount;

    /// The only long key that stays in memory.
    private EntryKey lastKey = EntryKey.EMPTY;
    private @Nullable KeyVersion lastVersion;
    private long entryCount;
    private long writtenBytes;
    private long syncedBytes;

    RunWriter(DiskFile file, int blockBytes, @Nullable HashIndex hashIndex) {
        this.hashIndex = hashIndex;
        this.file = file;
        this.blockBytes = blockBytes;
    }

    /// Returns a writer that appends to the file of a run. It reopens the last block of each level, whose stored form
    /// stays in the file unused, so the run is intact up to its footer whatever happens to the writer.
    static RunWriter appendingTo(Run run, DiskFile file, int blockBytes) throws IOException {
        var writer = new RunWriter(file, blockBytes, null);
        writer.writtenBytes = run.fileBytes();
        writer.syncedBytes = writer.writtenBytes;
        var path = run.lastPath();
        for (var branch : path.subList(1, path.size())) {
            var level = new Level(Block.BRANCH);
            level.separator = separator(run, branch, 0);
            for (int i = 0; i < branch.count() - 1; i++) {
                level.addChild(run.key(branch, i), branch.body(i), branch.child(i));
            }
            writer.levels.add(level);
        }
        var leaf = path.getFirst();
        writer.add(run.key(leaf, 0), leaf.version(0));
        if (path.size() > 1) {
            writer.levels.getFirst().separator =
                    separator(run, path.get(1), path.get(1).count() - 1);
        }
        for (int i = 1; i < leaf.count(); i++) {
            writer.add(run.key(leaf, i), leaf.version(i));
        }
        writer.entryCount = run.footer().entries();
        return writer;
    }

    private static Position separator(Run run, Block branch, int i) {
        var body = new ByteReader(branch.body(i).array(), 0);
        long encodedMain = body.varint();
        return encodedMain == 0
                ? new Position(run.key(branch, i), Long.MAX_VALUE, Integer.MAX_VALUE)
                : new Position(run.key(branch, i), encodedMain - 1, (int) body.varint());
    }

    /// Adds the next entry. The key must stay readable until the run is finished.
    void add(EntryKey key, KeyVersion version) throws IOException {
        var leaf = levels.getFirst();
        body.clear();
        Block.encodeVersion(body, version);
        var loadedKey = key.loaded();
        boolean sameKey = entryCount > 0 && loadedKey.isSameAs(lastKey);
        if (leaf.builder.count() > 0 && !leaf.builder.fits(loadedKey, body, blockBytes)) {
            finishBlock(0);
        }
        if (leaf.builder.count() == 0) {
            leaf.separator = sameKey
                    ? new Position(key, version.main(), version.sub())
                    : shortestSeparator(key, lastKey.commonPrefix(loadedKey));
        }
        if (!sameKey || hashCount == 0) {
            if (hashCount == hashes.length) {
                hashes = Arrays.copyOf(hashes, 2 * hashCount);
            }
            hashes[hashCount++] = BloomFilter.hash(loadedKey.bytes());
            if (hashIndex != null && !sameKey) {
                hashIndex.add(hashes[hashCount - 1], leaf.builder.count());
            }
        }
        int delta = version.liveKeyDelta();
        leaf.builder.add(key, body, delta, (long) delta * key.length(), version.main(), version.main());
        lastKey = loadedKey;
        lastVersion = version;
        entryCount++;
    }

    /// Returns the position of the last entry, or null.
    @Nullable
    Position last() {
        return lastVersion == null ? null : new Position(lastKey, lastVersion.main(), lastVersion.sub());
    }

    /// Returns the shortest position that is above the previous key and at most `key`.
    private static Position shortestSeparator(EntryKey key, int commonPrefix) {
        int length = Math.min(key.length(), commonPrefix + 1);
        return new Position(key.prefix(length), Long.MAX_VALUE, Integer.MAX_VALUE);
    }

    /// Writes the open block of a level and adds it to the level above.
    private void finishBlock(int height) throws IOException {
        var level = levels.get(height);
        var pointer = write(level);
        var filter = height == 0 ? BloomFilter.of(hashes, hashCount) : new byte[0];
        if (height == 0) {
            hashCount = 0;
        }
        var element = new ByteWriter();
        Block.encodeRevision(element, level.separator.main, level.separator.sub);
        pointer.encode(element.varint(filter.length).bytes(filter, 0, filter.length));

        if (height + 1 == levels.size()) {
            levels.add(new Level(Block.BRANCH));
        }
        var parent = levels.get(height + 1);
        if (parent.builder.count() > 1 && !parent.builder.fits(level.separator.key, element, blockBytes)) {
            finishBlock(height + 1);
        }
        if (parent.builder.count() == 0) {
            parent.separator = level.separator;
        }
        parent.addChild(level.separator.key, element, pointer);
    }

    private BlockPointer write(Level level) throws IOException {
        var pointer = level.builder.finish(buffer, writtenBytes + buffer.size());
        if (hashIndex != null && level.equals(levels.getFirst())) {
            hashIndex.finishLeaf(pointer.offset());
        }
        if (buffer.size() >= BUFFER_BYTES) {
            flush();
            if (writtenBytes - syncedBytes >= SYNC_BYTES) {
                file.sync();
                syncedBytes = writtenBytes;
            }
        }
        return pointer;
    }

    private void flush() throws IOException {
        file.write(ByteBuffer.wrap(buffer.array(), 0, buffer.size()), writtenBytes);
        writtenBytes += buffer.size();
        buffer.clear();
        if (buffer.array().length > 4 * BUFFER_BYTES) {
            buffer = new ByteWriter(); // a long key has enlarged it
        }
    }

    /// Completes the file, without a final sync. Returns null, without writing anything, if no entry was added.
    @Nullable
    Footer finish() throws IOException {
        if (entryCount == 0) {
            return null;
        }
        for (int height = 0; height < levels.size() - 1; height++) {
            finishBlock(height);
        }
        var footer = new Footer(entryCount, write(levels.getLast()));
        buffer.bytes(footer.encode(), 0, Footer.BYTES);
        flush();
        return footer;
    }
}
