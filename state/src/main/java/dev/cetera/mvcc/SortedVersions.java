package dev.cetera.mvcc;

import dev.cetera.index.KeyVersion;
import dev.cetera.scan.ScanMeter;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Sorts the versions of a range in a given amount of memory. It holds a sort key and a record reference for each.
/// If not all fit, it scans the range again for each batch, and selects the first versions after the previous batch.
///
/// The versions that it returns have only what it takes to read their records. Confined to one thread at a time.
final class SortedVersions implements Versions {
    /// Reads the key-value of a version.
    @FunctionalInterface
    interface Records {
        KeyValue read(KeyVersion version) throws IOException;
    }

    /// An [Item], and its slots in the list and in the sort's buffer.
    private static final int ITEM_BYTES = 60;

    /// The sort key of a value is this many of its first bytes. Values that share them are read again to be compared.
    private static final int VALUE_HEAD_BYTES = 48;

    private static final int ARRAY_HEADER_BYTES = 16;

    /// The fewest items to collect before a sort drops those beyond a small limit.
    private static final int MIN_BATCH = 64;

    private static final byte[] NO_HEAD = {};

    /// @param sortKey the sort key, unless values are sorted
    /// @param position the position in key order
    private record Item(long sortKey, byte[] valueHead, int position, long main, int sub, int bytes, int checksum) {
        KeyVersion version() {
            return new KeyVersion(main, sub, false, false, 0, 0, 0, bytes, checksum);
        }
    }

    private final Supplier<Versions> scanFactory;
    private final RangeSpec.Order order;
    private final Records records;

    /// The most items in memory.
    private final int capacity;

    /// The number of items that stay when a full batch is cut.
    private final int retainedCount;

    private final List<Item> batch = new ArrayList<>();
    private int returnedCount;

    /// Whether no version sorts after the batch.
    private boolean lastBatch;

    /// @param scanFactory starts a scan in key order; each must return the same versions
    /// @param memoryBytes less than [#memoryFor] costs further scans
    SortedVersions(Supplier<Versions> scanFactory, RangeSpec spec, Records records, long memoryBytes) {
        this.scanFactory = scanFactory;
        this.order = spec.order();
        this.records = records;
        this.capacity = Math.clamp(Math.min(maxBatchItems(spec), memoryBytes / itemBytes(order)), 2, 1 << 29);
        this.retainedCount = Math.clamp(neededItems(spec), 1, capacity * 3 / 4);
    }

    /// Returns the memory with which a range of this many keys takes one scan.
    static long memoryFor(RangeSpec spec, long keys) {
        return Math.min(keys, maxBatchItems(spec)) * itemBytes(spec.order());
    }

    private static long maxBatchItems(RangeSpec spec) {
        return Math.min(spec.order().candidates(), Math.max(MIN_BATCH, 2 * neededItems(spec)));
    }

    /// One item beyond the limit shows whether the limit truncates the result.
    private static long neededItems(RangeSpec spec) {
        return Math.min(spec.query().maxKeyValues(), Integer.MAX_VALUE) + 1;
    }

    private static int itemBytes(RangeSpec.Order order) {
        return ITEM_BYTES + (order.target() == RangeSpec.Target.VALUE ? ARRAY_HEADER_BYTES + VALUE_HEAD_BYTES : 0);
    }

    @Override
    public @Nullable KeyVersion next() throws IOException {
        if (returnedCount == batch.size() && !lastBatch) {
            try {
                selectBatch(batch.isEmpty() ? null : batch.getLast());
            } catch (UncheckedIOException e) {
                throw e.getCause();
            }
        }
        return returnedCount < batch.size() ? batch.get(returnedCount++).version() : null;
    }

    /// Replaces the batch with the first items that sort after `previous`.
    private void selectBatch(@Nullable Item previous) throws IOException {
        batch.clear();
        returnedCount = 0;
        Item cutoff = null;
        var scan = scanFactory.get();
        int position = 0;
        for (var version = scan.next(); version != null; version = scan.next()) {
            var item = item(version, position++);
            if (previous != null && compare(item, previous) <= 0) {
                continue;
            }
            if (batch.size() == capacity) {
                batch.sort(this::compare);
                batch.subList(retainedCount, capacity).clear();
                cutoff = batch.getLast();
            }
            if (cutoff == null || compare(item, cutoff) < 0) {
                batch.add(item);
            }
        }
        batch.sort(this::compare);
        lastBatch = cutoff == null;
    }

    private Item item(KeyVersion version, int position) throws IOException {
        long sortKey = switch (order.target()) {
            case VERSION -> version.version();
            case CREATE_REVISION -> version.createRevision();
            case MOD_REVISION -> version.main();
            case KEY, VALUE -> 0;
        };
        var head = NO_HEAD;
        if (order.target() == RangeSpec.Target.VALUE) {
            var value = records.read(version).value();
            head = value.length > VALUE_HEAD_BYTES ? Arrays.copyOf(value, VALUE_HEAD_BYTES) : value;
        }
        return new Item(sortKey, head, position, version.main(), version.sub(), version.bytes(), version.checksum());
    }

    private int compare(Item a, Item b) {
        ScanMeter.charge(1);
        int bySortKey = order.descending() ? compareSortKeys(b, a) : compareSortKeys(a, b);
        return bySortKey != 0 ? bySortKey : Integer.compare(a.position, b.position);
    }

    private int compareSortKeys(Item a, Item b) {
        if (order.target() != RangeSpec.Target.VALUE) {
            return Long.compare(a.sortKey, b.sortKey);
        }
        int byHead = Arrays.compareUnsigned(a.valueHead, b.valueHead);
        if (byHead != 0 || a.valueHead.length < VALUE_HEAD_BYTES) {
            return byHead;
        }
        try {
            return records.read(a.version()).compareValue(records.read(b.version()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
