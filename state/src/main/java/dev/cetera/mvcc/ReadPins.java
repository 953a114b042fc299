package dev.cetera.mvcc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPool;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Snapshot;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The pins of a store's long readers. It evicts the oldest ones when together they exceed the [ReaderLimits].
/// Thread-safe, except that one thread calls [#enforce].
public final class ReadPins {
    /// A pin's resources at the time of a check.
    private record Usage(
            ReadPin pin,
            long txid,
            long pageBytes,
            @Nullable View view) {}

    private static final Comparator<View> VIEW_ORDER =
            Comparator.comparingLong(View::revision).thenComparingLong(View::compactRevision);

    private final Store store;
    private final Backend backend;

    /// Oldest first.
    @GuardedBy("this")
    private final Set<ReadPin> pins = new LinkedHashSet<>();

    // The backend's sizes at the last check
    private long checkedSize;
    private long checkedSizeInUse;

    private boolean hasEvictedSinceCommit;

    /// The heap that readers held after the last check.
    private volatile long heldHeapBytes;

    private volatile boolean holdMuchDiskSpace;

    ReadPins(Store store, Backend backend) {
        this.store = store;
        this.backend = backend;
        this.checkedSize = backend.size();
    }

    /// Counts the readers' heap in a pool.
    public void attach(HeapPool pool) {
        pool.add(HeapPlan.CURRENT.newShare(HeapPlan.Budget.READERS), () -> heldHeapBytes);
    }

    /// Takes ownership of a snapshot, which may from now on be read only within [ReadPin#read].
    public ReadPin pin(ReadPin.Kind kind, Snapshot snapshot) {
        return add(new ReadPin(store, kind, snapshot, null, 0));
    }

    /// Makes a pin subject to eviction.
    synchronized ReadPin add(ReadPin pin) {
        pins.add(pin);
        return pin;
    }

    synchronized void remove(ReadPin pin) {
        pins.remove(pin);
    }

    private synchronized List<ReadPin> openPins() {
        return List.copyOf(pins);
    }

    /// Returns whether readers, at the last check, kept a replaced backend file, or over 60% of the pages in use.
    /// One reader keeps half of them once all keys have been rewritten.
    public boolean holdMuchDiskSpace() {
        return holdMuchDiskSpace;
    }

    /// Evicts readers until the others are within the limits. Must be called around commits and index maintenance.
    ///
    /// @return the error text of each evicted reader
    public List<String> enforce(ReaderLimits limits) {
        long size = backend.size();
        long sizeInUse = backend.sizeInUse();
        // The pages of an evicted reader count as in use until the next commit.
        boolean hasCommitted = size != checkedSize || sizeInUse != checkedSizeInUse;
        // A file that grows has no free pages that fit what is being written.
        long usedBytes = size > checkedSize ? size : sizeInUse;
        long growthBytes = Math.max(0, size - checkedSize) + backend.pendingBytes();
        checkedSize = size;
        checkedSizeInUse = sizeInUse;

        var readers = usages();
        if (readers.isEmpty()) {
            heldHeapBytes = 0;
            return List.of();
        }
        var latest = store.view();
        var errors = new ArrayList<String>();
        if (hasCommitted || (backend.pendingBytes() > 0 && !hasEvictedSinceCommit)) {
            long otherBytes = usedBytes - pageBytes(readers);
            evict(
                    readers,
                    kept -> limits.allowsPages(pageBytes(kept), otherBytes, growthBytes),
                    "backend pages that writes need to stay within --quota-backend-bytes",
                    errors);
            hasEvictedSinceCommit = !errors.isEmpty();
        }
        readers.removeIf(reader -> reader.view == null);
        evict(readers, kept -> fitsFiles(views(kept, latest), limits), "too many replaced index files", errors);
        evict(
                readers,
                kept -> heapBytes(views(kept, latest)) <= limits.heapBytes(),
                "more old changes in memory than -Xmx allows",
                errors);
        heldHeapBytes = heapBytes(views(readers, latest));
        return List.copyOf(errors);
    }

    private List<Usage> usages() {
        var usages = new ArrayList<Usage>();
        boolean isAnyReplaced = false;
        for (var pin : openPins()) {
            boolean dropsTail = pin.requestTailDrop(backend.committedRevision());
            boolean changesIndex = pin.requestIndexChange();
            var resources = pin.resources();
            if (resources != null) {
                // Hashes run one at a time and at the member's pace, which bounds their views.
                var view = pin.kind == ReadPin.Kind.HASH || changesIndex ? null : resources.view();
                var snapshot = resources.snapshot();
                isAnyReplaced |= snapshot.isDatabaseClosed();
                usages.add(new Usage(
                        pin,
                        snapshot.txid(),
                        snapshot.heldBytes(),
                        view != null && dropsTail ? view.withoutTail() : view));
            }
        }
        holdMuchDiskSpace = isAnyReplaced || pageBytes(usages) > checkedSizeInUse / 5 * 3;
        return usages;
    }

    /// Keeps the newest readers of each priority that fit beside those of a higher one.
    private static void evict(List<Usage> readers, Predicate<List<Usage>> fits, String resource, List<String> errors) {
        if (fits.test(readers)) {
            return;
        }
        var kept = new ArrayList<Usage>();
        for (int rank = 0; rank <= ReadPin.MAX_PRIORITY; rank++) {
            int priority = ReadPin.MAX_PRIORITY - rank;
            var group = readers.stream()
                    .filter(reader -> reader.pin.kind.priority() == priority)
                    .toList();
            int low = 0;
            for (int high = group.size(); low < high; ) {
                int middle = (low + high) >>> 1;
                if (fits.test(Stream.concat(kept.stream(), group.stream().skip(middle))
                        .toList())) {
                    high = middle;
                } else {
                    low = middle + 1;
                }
            }
            for (var reader : group.subList(0, low)) {
                errors.add("ended " + reader.pin.kind.description + ": slow readers hold " + resource);
                reader.pin.evict(errors.getLast());
            }
            kept.addAll(group.subList(low, group.size()));
        }
        readers.clear();
        readers.addAll(kept);
    }

    private static long pageBytes(List<Usage> readers) {
        var byCommit = new HashMap<Long, Long>();
        readers.forEach(reader -> byCommit.merge(reader.txid, reader.pageBytes, Math::max));
        return byCommit.values().stream().mapToLong(Long::longValue).sum();
    }

    /// Returns the views from the oldest to the latest. What a view shares with any later one, it shares with the
    /// next.
    private static List<View> views(List<Usage> readers, View latest) {
        var views = new ArrayList<View>();
        for (var reader : readers) {
            if (reader.view != null) {
                views.add(reader.view);
            }
        }
        views.sort(VIEW_ORDER);
        views.add(latest);
        return views;
    }

    private static boolean fitsFiles(List<View> views, ReaderLimits limits) {
        var files = new LongSummaryStatistics();
        long indexBytes = views.getLast().index().fileBytes();
        for (int i = 0; i + 1 < views.size(); i++) {
            var index = views.get(i).index();
            var replaced = index.filesNotIn(views.get(i + 1).index()).summaryStatistics();
            if (replaced.getCount() > 0) {
                files.combine(replaced);
                indexBytes = Math.max(indexBytes, index.fileBytes());
            }
        }
        return limits.allowsFiles(files.getCount(), files.getSum(), indexBytes);
    }

    private static long heapBytes(List<View> views) {
        long sum = 0;
        var newerTail = views.getLast().tail();
        for (int i = views.size() - 2; i >= 0; i--) {
            var view = views.get(i);
            sum += view.index().heapBytesNotIn(views.get(i + 1).index());
            if (view.tail().size() > 0) {
                sum += view.tail().heapBytesNotIn(newerTail);
                newerTail = view.tail();
            }
        }
        return sum;
    }
}
