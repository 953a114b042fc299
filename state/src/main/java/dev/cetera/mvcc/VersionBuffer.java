package dev.cetera.mvcc;

import dev.cetera.index.KeyVersion;
import dev.cetera.scan.ScanMeter;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// Keeps the versions that a scan has found, so that reading them takes no second scan. All are added before the first
/// is read, and each is read once. Confined to one thread at a time.
///
/// A version has only what it takes to read its record or, if it was added with its key, to return it without a value:
/// ```
/// record size i32          | main i64 | sub i32 | checksum i32
/// key length i32, negated  | main i64 | create revision i64 | version i64 | lease i64 | index key
/// ```
final class VersionBuffer implements Versions {
    private static final int RECORD_ITEM_BYTES = Long.BYTES + 3 * Integer.BYTES;
    private static final int KEY_ITEM_BYTES = Integer.BYTES + 4 * Long.BYTES;

    /// Each segment is as large as all before it, within these bounds.
    private static final int MIN_SEGMENT_BYTES = 256;

    private static final int MAX_SEGMENT_BYTES = 32 << 10;

    private final SpareMemory memory;

    /// The position of each is at its first unread item, and its limit after its last.
    private final ArrayDeque<ByteBuffer> segments = new ArrayDeque<>();

    private long heldBytes;
    private long reservedBytes;
    private byte @Nullable [] indexKey;

    VersionBuffer(SpareMemory memory) {
        this.memory = memory;
    }

    /// @param key the index key, which is never empty; null if the record will be read
    void add(KeyVersion version, byte @Nullable [] key) {
        var segment = segmentFor(key == null ? RECORD_ITEM_BYTES : KEY_ITEM_BYTES + key.length);
        if (key == null) {
            segment.putInt(version.bytes()).putLong(version.main());
            segment.putInt(version.sub()).putInt(version.checksum());
        } else {
            segment.putInt(-key.length).putLong(version.main()).putLong(version.createRevision());
            segment.putLong(version.version()).putLong(version.lease()).put(key);
        }
        segment.flip();
    }

    /// Returns the last segment, positioned for appending an item.
    private ByteBuffer segmentFor(int itemBytes) {
        var last = segments.peekLast();
        if (last != null && last.capacity() - last.limit() >= itemBytes) {
            return last.position(last.limit()).limit(last.capacity());
        }
        var segment =
                ByteBuffer.allocate(Math.max(itemBytes, Math.clamp(heldBytes, MIN_SEGMENT_BYTES, MAX_SEGMENT_BYTES)));
        heldBytes += segment.capacity();
        segments.add(segment);
        return segment;
    }

    /// Reserves all that the buffer holds. Returns false if the memory is not available.
    boolean tryReserve() {
        if (heldBytes > reservedBytes && memory.tryReserve(heldBytes - reservedBytes)) {
            reservedBytes = heldBytes;
        }
        return reservedBytes == heldBytes;
    }

    @Override
    public @Nullable KeyVersion next() {
        var segment = segments.peekFirst();
        if (segment == null) {
            return null;
        }
        ScanMeter.charge(1);
        var version = read(segment);
        if (!segment.hasRemaining()) {
            heldBytes -= segments.removeFirst().capacity();
            releaseUnused();
        }
        return version;
    }

    private KeyVersion read(ByteBuffer segment) {
        int size = segment.getInt();
        long main = segment.getLong();
        if (size >= 0) {
            indexKey = null;
            return new KeyVersion(main, segment.getInt(), false, false, 0, 0, 0, size, segment.getInt());
        }
        var version =
                new KeyVersion(main, 0, false, false, segment.getLong(), segment.getLong(), segment.getLong(), 0, 0);
        var key = new byte[-size];
        segment.get(key);
        indexKey = key;
        return version;
    }

    @Override
    public byte @Nullable [] indexKey() {
        return indexKey;
    }

    /// Drops the unread versions, and returns their memory.
    void clear() {
        segments.clear();
        heldBytes = 0;
        releaseUnused();
    }

    private void releaseUnused() {
        if (reservedBytes > heldBytes) {
            memory.release(reservedBytes - heldBytes);
            reservedBytes = heldBytes;
        }
    }
}
