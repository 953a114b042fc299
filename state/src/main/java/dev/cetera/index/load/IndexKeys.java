package dev.cetera.index.load;

import dev.cetera.index.KeyIndex;
import dev.cetera.index.KeyVersion;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.RecordSums;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// The two key spaces of the index. Stateless.
///
/// ```
/// 'k' | key                     one entry for each record of the backend
/// 'l' | lease ID u64 | key      live while the key is attached to the lease
/// ```
public final class IndexKeys {
    private static final byte KEY_TAG = 'k';
    private static final byte LEASE_TAG = 'l';

    public static final int KEY_PREFIX_BYTES = 1;
    public static final int LEASE_PREFIX_BYTES = 1 + Long.BYTES;

    private IndexKeys() {}

    public static byte[] of(byte[] key) {
        var prefixed = new byte[KEY_PREFIX_BYTES + key.length];
        prefixed[0] = KEY_TAG;
        System.arraycopy(key, 0, prefixed, KEY_PREFIX_BYTES, key.length);
        return prefixed;
    }

    /// Returns the end of a range of keys. A null `end` is unbounded.
    public static byte[] rangeEnd(byte @Nullable [] end) {
        return end == null ? new byte[] {KEY_TAG + 1} : of(end);
    }

    public static byte[] attachment(long lease, byte[] key) {
        return ByteBuffer.allocate(LEASE_PREFIX_BYTES + key.length)
                .put(LEASE_TAG)
                .putLong(lease)
                .put(key)
                .array();
    }

    /// Returns the end of the range of a lease's attachments.
    public static byte[] attachmentsEnd(long lease) {
        return lease == -1 ? new byte[] {LEASE_TAG + 1} : attachment(lease + 1, new byte[0]);
    }

    public static byte[] stripPrefix(byte[] indexKey, int prefixBytes) {
        return Arrays.copyOfRange(indexKey, prefixBytes, indexKey.length);
    }

    /// Adds the entries for a backend record to both key spaces.
    ///
    /// @param indexKey the record's key, from [#of]
    /// @param previousLive the key's previous version; null if there is none or it is a tombstone
    public static KeyVersion add(
            KeyIndex index,
            byte[] indexKey,
            long main,
            int sub,
            boolean tombstone,
            KeyValue record,
            @Nullable KeyVersion previousLive) {
        var version = version(main, sub, tombstone, record, previousLive != null);
        index.addRecord(indexKey, version);
        if (version.lease() != 0 || (previousLive != null && previousLive.lease() != 0)) {
            addAttachments(record.key(), version, previousLive, index::addMarker);
        }
        return version;
    }

    /// Returns the entry for a backend record.
    static KeyVersion version(long main, int sub, boolean tombstone, KeyValue record, boolean wasLive) {
        var bytes = record.encoded();
        return new KeyVersion(
                main,
                sub,
                tombstone,
                wasLive,
                record.createRevision(),
                record.version(),
                tombstone ? 0 : record.lease(),
                bytes.length,
                RecordSums.checksum(bytes));
    }

    /// Passes the entries of the lease key space that a version causes to `markers`.
    ///
    /// @param previousLive see [#add]
    static void addAttachments(
            byte[] key, KeyVersion version, @Nullable KeyVersion previousLive, BiConsumer<byte[], KeyVersion> markers) {
        long main = version.main();
        int sub = version.sub();
        long lease = version.lease();
        long oldLease = previousLive == null ? 0 : previousLive.lease();
        if (oldLease != 0 && oldLease != lease) {
            markers.accept(attachment(oldLease, key), KeyVersion.marker(main, sub, true, true));
        }
        if (lease != 0) {
            markers.accept(attachment(lease, key), KeyVersion.marker(main, sub, false, oldLease == lease));
        }
    }

    static boolean isAttachment(byte[] indexKey) {
        return indexKey[0] == LEASE_TAG;
    }

    /// Returns the version, or null if it is null or a tombstone.
    public static @Nullable KeyVersion liveOrNull(@Nullable KeyVersion version) {
        return version == null || version.tombstone() ? null : version;
    }
}
