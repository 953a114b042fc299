package dev.cetera.mvcc;

import dev.cetera.index.KeyIndex;
import dev.cetera.index.KeyVersion;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.RecordSums;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The two key spaces of the index. Stateless.
///
/// ```
/// 'k' | key                     one entry for each record of the backend
/// 'l' | lease ID u64 | key      live while the key is attached to the lease
/// ```
final class IndexKeys {
    private static final byte KEY = 'k';
    private static final byte LEASE = 'l';

    static final int KEY_PREFIX_BYTES = 1;
    static final int LEASE_PREFIX_BYTES = 1 + Long.BYTES;

    private IndexKeys() {}

    static byte[] of(byte[] key) {
        var prefixed = new byte[KEY_PREFIX_BYTES + key.length];
        prefixed[0] = KEY;
        System.arraycopy(key, 0, prefixed, KEY_PREFIX_BYTES, key.length);
        return prefixed;
    }

    /// Returns the end of a range of keys. A null `end` is unbounded.
    static byte[] end(byte @Nullable [] end) {
        return end == null ? new byte[] {KEY + 1} : of(end);
    }

    static byte[] attachment(long lease, byte[] key) {
        return ByteBuffer.allocate(LEASE_PREFIX_BYTES + key.length)
                .put(LEASE)
                .putLong(lease)
                .put(key)
                .array();
    }

    /// Returns the end of the range of a lease's attachments.
    static byte[] attachmentsEnd(long lease) {
        return lease == -1 ? new byte[] {LEASE + 1} : attachment(lease + 1, new byte[0]);
    }

    static byte[] strip(byte[] indexKey, int prefixBytes) {
        return Arrays.copyOfRange(indexKey, prefixBytes, indexKey.length);
    }

    /// Adds the entries for a backend record to both key spaces.
    ///
    /// @param indexKey the record's key, from [#of]
    /// @param live the key's previous version; null if there is none or it is a tombstone
    static KeyVersion add(
            KeyIndex index,
            byte[] indexKey,
            long main,
            int sub,
            boolean tombstone,
            KeyValue record,
            @Nullable KeyVersion live) {
        var bytes = record.encoded();
        long lease = tombstone ? 0 : record.lease();
        long oldLease = live == null ? 0 : live.lease();
        var version = new KeyVersion(
                main,
                sub,
                tombstone,
                live != null,
                record.createRevision(),
                record.version(),
                lease,
                bytes.length,
                RecordSums.checksum(bytes));
        index.addRecord(indexKey, version);
        if (oldLease != 0 && oldLease != lease) {
            index.addMarker(attachment(oldLease, record.key()), KeyVersion.marker(main, sub, true, true));
        }
        if (lease != 0) {
            index.addMarker(attachment(lease, record.key()), KeyVersion.marker(main, sub, false, oldLease == lease));
        }
        return version;
    }

    /// Returns the version, or null if it is null or a tombstone.
    static @Nullable KeyVersion live(@Nullable KeyVersion version) {
        return version == null || version.tombstone() ? null : version;
    }
}
