package dev.cetera.mvcc;

import dev.cetera.api.Refusal;
import dev.cetera.scan.ScanAbortedException;
import dev.cetera.scan.ScanMeter;
import dev.cetera.schema.KeyValue;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Reads the key-values of one or more ranges, one range after the other and in chunks, so that unread data uses only
/// [SpareMemory]. The caller first has the cursor [#measure] the result, because a response starts with its length.
///
/// Until it is closed, the cursor holds a [ReadPin], so neither a compaction nor a replacement of the file can affect
/// it. Once that is evicted, reads throw [ScanAbortedException]. An aborted read closes the cursor.
///
/// Thread-safe: any thread may close the cursor, without waiting for a read in progress. The other methods are called
/// sequentially, on any thread.
public final class RangeCursor implements Closeable {
    /// The size of one range's result.
    ///
    /// @param kvCount the number of key-values
    /// @param bytes the sum of their [KeyValue#repeatedFieldBytes]
    /// @param more whether the limit truncates the result
    /// @param count the number of keys in the range, before the filter and the limit
    public record Part(long kvCount, long bytes, boolean more, long count) {}

    private final long revision;
    private final ReadPin pin;
    private final List<RangeScan> scans = new ArrayList<>();

    // State confined to the thread that reads; the lock taken before and after each read publishes it
    private final List<Part> parts = new ArrayList<>();
    private @Nullable List<KeyValue> allKvs;
    private long kvCount;
    private long bytes;
    private int maxKvBytes;
    private long sortBytes;

    /// The range being read, and (next fields) its iteration and the number of its key-values not yet returned.
    private int currentPart = -1;

    private Versions versions = () -> null;
    private long remainingInPart;

    /// Where `versions` stands between two reads. Null before the first, and for a sort or a buffer, which keep no
    /// position in the index.
    private byte @Nullable [] lastIndexKey;

    /// The number of key-values not yet returned.
    private long remainingKvs;

    private final AtomicReference<Runnable> releaseSortMemory = new AtomicReference<>(() -> {});

    private RangeCursor(View view, ReadPin pin, List<RangePosition> ranges) {
        this.revision = view.revision();
        this.pin = pin;
        for (var range : ranges) {
            scans.add(new RangeScan(view.withoutTail(), pin::readRecord, range));
        }
        pin.onIndexChange(newer -> {
            scans.forEach(scan -> scan.setView(newer));
            if (lastIndexKey != null) {
                versions = scans.get(currentPart).after(lastIndexKey);
            }
        });
        pin.onRelease(() -> {
            scans.forEach(RangeScan::dropBuffer);
            scans.clear();
            versions = () -> null;
            releaseSortMemory();
        });
    }

    private void releaseSortMemory() {
        releaseSortMemory.getAndSet(() -> {}).run();
    }

    /// Opens a cursor over one range of the latest view. Fails with the same errors as [View#range].
    ///
    /// @param spec must not be count-only
    public static Outcome<RangeCursor> open(Store store, RangeSpec spec) throws IOException {
        return store.read(view -> open(store, view, List.of(RangePosition.of(view, spec))));
    }

    static Outcome<RangeCursor> open(Store store, View view, List<RangePosition> ranges) throws IOException {
        long oldestRevision = Long.MAX_VALUE;
        for (var range : ranges) {
            var refusal = view.checkRevision(range.revision());
            if (refusal != null) {
                return new Outcome.Refused<>(refusal);
            }
            oldestRevision = Math.min(oldestRevision, range.oldestRevision());
        }
        if (!view.index().retain()) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        var snapshot = view.openBackend();
        var pin = new ReadPin(store, ReadPin.Kind.RANGE, snapshot, view, oldestRevision);
        // A compaction is published in a view before it removes any record.
        if (!view.isOf(snapshot) || oldestRevision < store.view().compactRevision()) {
            pin.close();
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        var cursor = new RangeCursor(view, pin, ranges);
        store.pins().add(pin);
        return new Outcome.Success<>(cursor);
    }

    private <T> T read(ScanMeter.Read<T> read) throws IOException {
        try {
            return pin.read(read);
        } catch (IOException | RuntimeException e) {
            close();
            releaseSortMemory(); // it may have been granted after an eviction
            throw e;
        }
    }

    /// Returns the store revision of the cursor's view.
    public long revision() {
        return revision;
    }

    /// Returns the memory with which each sort takes one scan; 0 if all ranges are in key order. Must precede any
    /// close.
    public long preferredSortBytes() throws IOException {
        return read(() -> {
            long maxSortBytes = 0;
            for (var scan : scans) {
                maxSortBytes = Math.max(maxSortBytes, scan.sortBytes());
            }
            return maxSortBytes;
        });
    }

    /// Computes the size of the result. Must be called once, before any close and before the methods below.
    ///
    /// @param maxInlineBytes the size up to which the result is read at once; see [#allKvs]
    /// @param grantedSortBytes the memory that sorts may use
    /// @param release run when the cursor no longer uses that memory
    /// @param spareMemory saves a result that is not read at once its second scan of the index
    public void measure(long maxInlineBytes, long grantedSortBytes, Runnable release, SpareMemory spareMemory)
            throws IOException {
        releaseSortMemory.set(release);
        remainingKvs = read(() -> {
            sortBytes = grantedSortBytes;
            var inlineKvs = new ArrayList<KeyValue>();
            for (var scan : scans) {
                var summary = scan.summarize(maxInlineBytes - bytes, sortBytes, spareMemory);
                parts.add(new Part(summary.kvCount(), summary.bytes(), summary.more(), scan.count()));
                kvCount += summary.kvCount();
                bytes += summary.bytes();
                maxKvBytes = Math.max(maxKvBytes, summary.maxKvBytes());
                inlineKvs.addAll(Objects.requireNonNullElse(summary.kvs(), List.of()));
            }
            allKvs = bytes <= maxInlineBytes ? inlineKvs : null;
            return allKvs == null ? kvCount : 0L;
        });
        closeIfExhausted();
    }

    /// Returns the size of each range's result.
    public List<Part> parts() {
        return parts;
    }

    /// Returns the total number of key-values.
    public long kvCount() {
        return kvCount;
    }

    /// Returns the sum of [KeyValue#repeatedFieldBytes] over all key-values.
    public long bytes() {
        return bytes;
    }

    /// Returns the size of the largest key-value.
    public int maxKvBytes() {
        return maxKvBytes;
    }

    /// Returns all key-values if their size is within `keep`, otherwise null. If it is not null, the cursor is
    /// already closed.
    public @Nullable List<KeyValue> allKvs() {
        return allKvs;
    }

    /// Returns the next chunk: at least one key-value, and as many as it takes to reach `maxBytes` bytes. Returns an
    /// empty list after the last chunk and once the cursor is closed, never a partial chunk.
    public List<KeyValue> next(long maxBytes) throws IOException {
        try {
            var chunk = pin.read(() -> readChunk(maxBytes));
            closeIfExhausted();
            return chunk;
        } catch (ScanAbortedException e) {
            if (pin.isClosedByReader()) {
                return List.of();
            }
            close();
            throw e;
        }
    }

    private void closeIfExhausted() {
        if (remainingKvs == 0) {
            close();
        }
    }

    private List<KeyValue> readChunk(long maxBytes) throws IOException {
        var chunk = new ArrayList<KeyValue>();
        for (long chunkBytes = 0; chunkBytes < maxBytes && remainingKvs > 0; remainingKvs--) {
            var kv = nextExpected();
            chunkBytes += kv.repeatedFieldBytes();
            chunk.add(kv);
        }
        if (!chunk.isEmpty()) {
            lastIndexKey = versions instanceof VersionBuffer ? null : versions.indexKey();
        }
        return chunk;
    }

    /// Returns the next key-value of the result, which must exist.
    private KeyValue nextExpected() throws IOException {
        while (remainingInPart == 0) {
            remainingInPart = parts.get(++currentPart).kvCount();
            versions = scans.get(currentPart).inOrder(sortBytes);
        }
        remainingInPart--;
        var version = versions.next();
        if (version == null) {
            throw new IllegalStateException("data is missing from a store view");
        }
        return scans.get(currentPart).read(versions, version);
    }

    /// Releases the backend snapshot, the index and the sort's memory, or leaves that to a read in progress. Unread
    /// key-values are discarded.
    @Override
    public void close() {
        pin.close();
    }
}
