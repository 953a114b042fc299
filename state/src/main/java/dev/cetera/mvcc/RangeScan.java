package dev.cetera.mvcc;

import com.google.protobuf.ByteString;
import dev.cetera.index.KeyVersion;
import dev.cetera.index.load.IndexKeys;
import dev.cetera.scan.ScanMeter;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Reads one range from a view: scans it in either direction, filters, sorts, and applies the limit. Filters, results
/// without values, and all sort keys but the value come from the index. Confined to one thread at a time.
final class RangeScan {
    /// The size of a result.
    ///
    /// @param bytes the sum of [KeyValue#repeatedFieldBytes]
    /// @param more whether the limit truncates the result
    /// @param kvs the result, if it was small enough to be kept
    record Summary(
            long kvCount,
            long bytes,
            int maxKvBytes,
            boolean more,
            @Nullable List<KeyValue> kvs) {}

    private final SortedVersions.Records records;
    private final RangePosition position;
    private final RangeSpec spec;
    private final RangeQuery query;

    private View view;
    private long count;

    /// The versions of the result, if the scan that has measured it could keep them.
    private @Nullable VersionBuffer buffer;

    /// @param view its index must be retained
    /// @param records must have all records of the position
    RangeScan(View view, SortedVersions.Records records, RangePosition position) {
        this.view = view;
        this.records = records;
        this.position = position;
        this.spec = position.spec();
        this.query = spec.query();
        this.count = position.count();
    }

    /// Sets the view of the iterations that start from now on. It must be able to read the position.
    void setView(View newer) {
        view = newer;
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
        var versions = liveVersions(null);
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
    /// @param maxInlineBytes the size up to which the result is read and returned
    /// @param memory keeps the versions of a larger result for [#inOrder], until they are read or [#dropBuffer]
    Summary summarize(long maxInlineBytes, long sortBytes, SpareMemory memory) throws IOException {
        if (spec.needsSort() && count() <= query.maxKeyValues()) {
            // The limit drops nothing, so the size does not depend on the order.
            var unsorted = summarize(after(null), -1, SpareMemory.NONE);
            dropBuffer();
            if (unsorted.bytes > maxInlineBytes) {
                return unsorted;
            }
        }
        return summarize(inOrder(sortBytes), maxInlineBytes, memory);
    }

    private Summary summarize(Versions versions, long maxInlineBytes, SpareMemory memory) throws IOException {
        long maxKvs = query.maxKeyValues();
        long kvCount = 0;
        long bytes = 0;
        int maxKvBytes = 0;
        buffer = new VersionBuffer(memory);
        var version = versions.next();
        for (; version != null && kvCount < maxKvs; version = versions.next()) {
            kvCount++;
            var indexKey = spec.keysOnly() ? versions.indexKey() : null;
            int kvBytes = spec.keysOnly() ? keyOnlyBytes(indexKey, version) : version.bytes();
            maxKvBytes = Math.max(maxKvBytes, kvBytes);
            bytes += KeyValue.repeatedFieldBytes(kvBytes);
            if (buffer != null) {
                buffer.add(version, indexKey);
                if (bytes > maxInlineBytes && !buffer.tryReserve()) {
                    dropBuffer();
                }
            }
        }
        boolean more = version != null;
        if (!more && spec.filter() == null && kvCount < spec.order().candidates()) {
            count = kvCount;
        }
        return new Summary(kvCount, bytes, maxKvBytes, more, bytes > maxInlineBytes ? null : readBuffer());
    }

    private List<KeyValue> readBuffer() throws IOException {
        var versions = Objects.requireNonNull(buffer);
        buffer = null;
        var kvs = new ArrayList<KeyValue>();
        for (var version = versions.next(); version != null; version = versions.next()) {
            kvs.add(read(versions, version));
        }
        return kvs;
    }

    /// Returns the memory of the versions that [#summarize] has kept.
    void dropBuffer() {
        if (buffer != null) {
            buffer.clear();
            buffer = null;
        }
    }

    private int keyOnlyBytes(byte @Nullable [] indexKey, KeyVersion version) throws IOException {
        if (indexKey == null) {
            return records.read(version).withoutValue().encoded().length;
        }
        ScanMeter.chargeBytes(indexKey.length);
        return KeyValue.encodedBytes(
                indexKey.length - IndexKeys.KEY_PREFIX_BYTES,
                version.createRevision(),
                version.main(),
                version.version(),
                version.lease());
    }

    /// Starts an iteration in the order of the result, which may continue beyond the limit.
    Versions inOrder(long sortBytes) {
        if (buffer != null) {
            return buffer;
        }
        return spec.needsSort() ? new SortedVersions(() -> after(null), spec, records, sortBytes) : after(null);
    }

    /// Returns the key-value of an iteration's last version, in the form of the result.
    KeyValue read(Versions versions, KeyVersion version) throws IOException {
        var indexKey = spec.keysOnly() ? versions.indexKey() : null;
        if (indexKey == null) {
            var kv = records.read(version);
            return spec.keysOnly() ? kv.withoutValue() : kv;
        }
        ScanMeter.chargeBytes(indexKey.length);
        var key = IndexKeys.stripPrefix(indexKey, IndexKeys.KEY_PREFIX_BYTES);
        return KeyValue.put(
                key, version.createRevision(), version.main(), version.version(), ByteString.EMPTY, version.lease());
    }

    /// Starts an iteration over the versions that pass the filter, up to the number of candidates.
    ///
    /// @param indexKey the key at which an earlier iteration has stopped, or null
    Versions after(byte @Nullable [] indexKey) {
        var live = liveVersions(indexKey);
        var filter = spec.filter();
        return new Versions() {
            private long remaining = spec.order().candidates();

            @Override
            public @Nullable KeyVersion next() throws IOException {
                while (remaining > 0) {
                    var version = live.next();
                    if (version == null || filter == null || filter.test(version)) {
                        remaining--;
                        return version;
                    }
                }
                return null;
            }

            @Override
            public byte @Nullable [] indexKey() throws IOException {
                return live.indexKey();
            }
        };
    }

    /// Starts an iteration in ascending key order, or in descending key order if that is the order of the result.
    private Versions liveVersions(byte @Nullable [] afterKey) {
        var first = IndexKeys.of(query.key());
        var end = IndexKeys.rangeEnd(query.exclusiveEnd());
        if (spec.order().descending() && !spec.needsSort()) {
            var keys = view.index()
                    .liveKeysDescending(
                            first, afterKey == null ? end : afterKey, position.revision(), position.lastSub());
            return new Versions() {
                @Override
                public @Nullable KeyVersion next() throws IOException {
                    return keys.next() ? keys.version() : null;
                }

                @Override
                public byte[] indexKey() throws IOException {
                    return keys.key();
                }
            };
        }
        var start = afterKey == null ? first : Arrays.copyOf(afterKey, afterKey.length + 1);
        var keys = view.index().liveKeys(start, end, position.revision(), position.lastSub());
        return new Versions() {
            @Override
            public @Nullable KeyVersion next() throws IOException {
                return keys.next() ? keys.version() : null;
            }

            @Override
            public byte[] indexKey() throws IOException {
                return keys.key();
            }
        };
    }
}
