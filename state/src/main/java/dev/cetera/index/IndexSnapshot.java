package dev.cetera.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// The index at one time. Immutable. A thread other than the applier must [#retain] it while it reads.
///
/// Results are right for revisions from [#purgedRevision] on. Older entries may be present or absent.
public final class IndexSnapshot {
    /// The estimated size of the memtable nodes that an insertion copies, relative to that of its entry.
    private static final int COPIED_NODES_FACTOR = 8;

    /// The nodes of a memtable take about this fraction of its size. The rest is shared by all its roots.
    private static final int NODES_DIVISOR = 4;

    private final MemTable.Root active;
    private final Layer[] olderLayers;
    private final RunSet runs;
    private final IndexLimits limits;

    IndexSnapshot(MemTable.Root active, Layer[] olderLayers, RunSet runs, IndexLimits limits) {
        this.active = active;
        this.olderLayers = olderLayers;
        this.runs = runs;
        this.limits = limits;
    }

    /// Keeps the files open until [#release]. Returns false if they are closed because a newer snapshot has others.
    public boolean retain() {
        return runs.retain();
    }

    public void release() {
        runs.release();
    }

    /// Returns whether [#retain] would fail.
    public boolean isReleased() {
        return runs.isReleased();
    }

    /// Returns the revision of the compaction up to which obsolete entries may have been dropped.
    public long purgedRevision() {
        return runs.purgedRevision();
    }

    /// Returns the number of entries in files, including obsolete ones.
    public long storedEntries() {
        return runs.entries();
    }

    /// Returns the size of the files.
    public long fileBytes() {
        return runs.fileBytes();
    }

    /// Returns the sizes of the files that this snapshot keeps open and a newer one does not.
    public LongStream filesNotIn(IndexSnapshot newer) {
        return runs.equals(newer.runs)
                ? LongStream.empty()
                : runs.runs().stream()
                        .filter(run -> !newer.runs.runs().contains(run))
                        .mapToLong(Run::fileBytes);
    }

    /// Returns the estimated heap that this snapshot retains and a newer one does not.
    public long heapBytesNotIn(IndexSnapshot newer) {
        long sum = newer.unsharedBytes(active);
        for (var layer : olderLayers) {
            sum += layer instanceof MemTable.Root table ? newer.unsharedBytes(table) : 0;
        }
        return sum;
    }

    /// The roots of one memtable have the same first revision.
    private long unsharedBytes(MemTable.Root older) {
        for (int i = -1; i < olderLayers.length; i++) {
            if ((i < 0 ? active : olderLayers[i]) instanceof MemTable.Root table
                    && table.minRevision() == older.minRevision()) {
                return Math.clamp((table.bytes - older.bytes) * COPIED_NODES_FACTOR, 0, older.bytes / NODES_DIVISOR);
            }
        }
        return older.bytes;
    }

    /// Returns the key's newest version at or before a main revision, which may be a tombstone; or null.
    public @Nullable KeyVersion versionAsOf(byte[] key, long main) throws IOException {
        return floor(key, main, Integer.MAX_VALUE, -1);
    }

    /// Returns the version of the key that precedes a revision, or null.
    public @Nullable KeyVersion versionBefore(byte[] key, long main, int sub) throws IOException {
        return floor(key, main, sub - 1, -1);
    }

    /// Returns the key's version at exactly this revision, or null.
    public @Nullable KeyVersion versionAt(byte[] key, long main, int sub) throws IOException {
        var version = floor(key, main, sub, main);
        return version != null && version.isAt(main, sub) ? version : null;
    }

    /// Searches the layers that have revisions in `[since, main]`.
    private @Nullable KeyVersion floor(byte[] key, long main, int sub, long minRevision) throws IOException {
        var version = active.minRevision() <= main ? active.floor(key, main, sub) : null;
        for (int i = 0; version == null && i < olderLayers.length && olderLayers[i].maxRevision() >= minRevision; i++) {
            version = olderLayers[i].minRevision() <= main ? olderLayers[i].floor(key, main, sub) : null;
        }
        return version;
    }

    /// Counts the keys in `[first, end)` that are live at a revision. A null bound is open. It takes logarithmic time,
    /// plus a scan of the blocks in the range that have revisions both before and after `revision`.
    public KeyCount count(byte @Nullable [] first, byte @Nullable [] end, long revision) throws IOException {
        var count = new KeyCount();
        if (first == null || end == null || Arrays.compareUnsigned(first, end) < 0) {
            active.count(first, end, revision, count);
            for (var layer : olderLayers) {
                if (layer.minRevision() <= revision) {
                    layer.count(first, end, revision, count);
                }
            }
        }
        return count;
    }

    /// Returns a cursor over the keys in `[first, end)` that are live at a revision.
    public KeyCursor liveKeys(byte[] first, byte[] end, long revision) {
        return liveKeys(first, end, revision, Integer.MAX_VALUE);
    }

    /// Like [#liveKeys(byte[],byte[],long)], but sees the changes of `revision` only up to a sub revision.
    public KeyCursor liveKeys(byte[] first, byte[] end, long revision, int lastSub) {
        return new KeyCursor(
                this,
                new MergingCursor(layers(-1, revision), revision),
                first,
                end,
                revision,
                lastSub,
                skipThreshold(revision, lastSub));
    }

    /// Returns false if a run is newer than a memtable, which those of a [staged][StagedRuns] revision may be.
    boolean areMemTablesNewest() {
        for (int i = 1; i < olderLayers.length; i++) {
            if (olderLayers[i - 1] instanceof Run && olderLayers[i] instanceof MemTable.Root) {
                return false;
            }
        }
        return true;
    }

    /// Guesses the first live key in `[first, end)` from those that the memtables have created. Returns `end` if
    /// they have none.
    byte[] guessLiveKey(byte[] first, byte[] end) {
        var guess = Objects.requireNonNullElse(active.firstCreated(first, end), end);
        for (var layer : olderLayers) {
            if (layer instanceof MemTable.Root table) {
                guess = Objects.requireNonNullElse(table.firstCreated(first, guess), guess);
            }
        }
        return guess;
    }

    /// Returns a cursor over the entries of the memtables.
    MergingCursor memTableEntries() {
        var layers = layers(-1, Long.MAX_VALUE);
        layers.removeIf(layer -> layer instanceof Run);
        return new MergingCursor(layers);
    }

    /// Like [#liveKeys(byte[],byte[],long,int)], in descending order.
    public DescendingKeyCursor liveKeysDescending(byte[] first, byte[] end, long revision, int lastSub) {
        return new DescendingKeyCursor(
                this, layers(-1, revision), first, end, revision, lastSub, skipThreshold(revision, lastSub));
    }

    /// Skipping relies on counts, which cover whole revisions and are cheap only at the newest one.
    private int skipThreshold(long revision, int lastSub) {
        long newestRevision =
                Math.max(active.maxRevision(), olderLayers.length == 0 ? -1 : olderLayers[0].maxRevision());
        return revision >= newestRevision && lastSub == Integer.MAX_VALUE
                ? limits.scannedTombstones()
                : KeyCursor.NO_SKIPPING;
    }

    /// Returns a cursor over the newest versions of the keys in `[first, end)`, including tombstones. It has at least
    /// the keys that changed at or after revision `minRevision`.
    public KeyCursor changedSince(byte[] first, byte[] end, long minRevision) {
        var entries = new MergingCursor(layers(minRevision, Long.MAX_VALUE));
        return new KeyCursor(this, entries, first, end, Long.MAX_VALUE, Integer.MAX_VALUE, KeyCursor.ALL_KEYS);
    }

    /// Returns the layers that have revisions in `[lowest, highest]`, newest first.
    private List<Layer> layers(long minRevision, long maxRevision) {
        var layers = new ArrayList<Layer>(olderLayers.length + 1);
        layers.add(active);
        layers.addAll(Arrays.asList(olderLayers));
        layers.removeIf(layer -> layer.maxRevision() < minRevision || layer.minRevision() > maxRevision);
        return layers;
    }
}
