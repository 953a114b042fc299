package dev.cetera.mvcc;

import dev.cetera.index.KeyVersion;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Reads one range from a view: scans it in either direction, filters, sorts, and applies the limit. Filters and all
/// sort keys but the value come from the index. Confined to one thread at a time.
final class RangeScan {
    /// The size of a result.
    ///
    /// @param bytes the sum of [KeyValue#repeatedFieldBytes]
    /// @param more whether the limit truncates the result
    /// @param kvs the result, if it was small enough to be kept
    record Summary(
            long kvCount,
            long bytes,
            boolean more,
            @Nullable List<KeyValue> kvs) {}

    private final View view;
    private final SortedVersions.Records records;
    private final RangePosition position;
    private final RangeSpec spec;
    private final RangeQuery query;
    private final BooleanSupplier cancelled;
    private long count;

    /// @param view its index must be retained
    /// @param records must have all records of the position
    /// @param cancelled ends each iteration early
    RangeScan(View view, SortedVersions.Records records, RangePosition position, BooleanSupplier cancelled) {
        this.view = view;
        this.records = records;
        this.position = position;
        this.spec = position.spec();
        this.query = spec.query();
        this.cancelled = cancelled;
        this.count = position.count();
    }

    /// Returns the number of keys in the range, before the filter and the limit.
    long count() throws IOException {
        if (count == RangePosition.NOT_COUNTED) {
            count = view.count(query.key(), query.exclusiveEnd(), position.revision())
                    .keys();
        }
        return count;
    }

    /// Returns the memory with which a sort takes one scan; 0 in key order.
    long sortBytes() throws IOException {
        return spec.needsSort() ? SortedVersions.memoryFor(spec, count()) : 0;
    }

    /// Returns whether the records that a read visits have at most this size in all. Reads only the index.
    boolean visitsAtMost(long bytes) throws IOException {
        var versions = liveVersions();
        long sum = 0;
        for (long remaining = spec.maxVisited(); remaining > 0 && sum <= bytes; remaining--) {
            var version = versions.next();
            if (version == null) {
                break;
            }
            sum += KeyValue.repeatedFieldBytes(version.bytes());
        }
        return sum <= bytes;
    }

    /// Computes the size of the result. For unmodified key-values the index suffices.
    ///
    /// @param maxInlineBytes the size up to which the result is read and kept
    Summary summarize(long maxInlineBytes, long sortBytes) throws IOException {
        if (spec.needsSort() && count() <= query.maxKeyValues()) {
            // The limit drops nothing, so the size does not depend on the order.
            var unsorted = summarize(candidates(), -1);
            if (unsorted.bytes > maxInlineBytes) {
                return unsorted;
            }
        }
        return summarize(inOrder(sortBytes), maxInlineBytes);
    }

    private Summary summarize(Versions versions, long maxInlineBytes) throws IOException {
        long maxKvs = query.maxKeyValues();
        long kvCount = 0;
        long bytes = 0;
        var unread = new ArrayList<KeyVersion>();
        var kvs = new ArrayList<KeyValue>();
        var version = versions.next();
        for (; version != null && kvCount < maxKvs; version = versions.next()) {
            var keyOnlyKv = spec.keysOnly() ? read(version) : null;
            kvCount++;
            bytes += keyOnlyKv == null ? KeyValue.repeatedFieldBytes(version.bytes()) : keyOnlyKv.repeatedFieldBytes();
            if (bytes <= maxInlineBytes) {
                var _ = keyOnlyKv == null ? unread.add(version) : kvs.add(keyOnlyKv);
            }
        }
        boolean more = version != null;
        if (!more && spec.filter() == null && kvCount < spec.order().candidates()) {
            count = kvCount;
        }
        if (bytes > maxInlineBytes) {
            return new Summary(kvCount, bytes, more, null);
        }
        for (var unreadVersion : unread) {
            kvs.add(read(unreadVersion));
        }
        return new Summary(kvCount, bytes, more, kvs);
    }

    /// Starts an iteration in the order of the result, which continues beyond the limit.
    Versions inOrder(long sortBytes) {
        return spec.needsSort() ? new SortedVersions(this::candidates, spec, records, sortBytes) : candidates();
    }

    /// Returns a version's key-value in the form of the result.
    KeyValue read(KeyVersion version) throws IOException {
        var kv = records.read(version);
        return spec.keysOnly() ? kv.withoutValue() : kv;
    }

    /// Starts an iteration over the versions that pass the filter, up to the number of candidates.
    private Versions candidates() {
        var live = liveVersions();
        var filter = spec.filter();
        return new Versions() {
            private long remaining = spec.order().candidates();

            @Override
            public @Nullable KeyVersion next() throws IOException {
                while (remaining > 0 && !cancelled.getAsBoolean()) {
                    var version = live.next();
                    if (version == null || filter == null || filter.test(version)) {
                        remaining--;
                        return version;
                    }
                }
                return null;
            }
        };
    }

    /// Starts an iteration in ascending key order, or in descending key order if that is the order of the result.
    private Versions liveVersions() {
        var first = IndexKeys.of(query.key());
        var end = IndexKeys.rangeEnd(query.exclusiveEnd());
        if (spec.order().descending() && !spec.needsSort()) {
            var keys = view.index().liveKeysDescending(first, end, position.revision(), position.lastSub());
            return () -> keys.next() ? keys.version() : null;
        }
        var keys = view.index().liveKeys(first, end, position.revision(), position.lastSub());
        return () -> keys.next() ? keys.version() : null;
    }
}
