package dev.cetera.lease;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cetera.api.leasepb.Lease;
import java.nio.ByteBuffer;

/// One row of the bucket `lease`. The key is the ID as a big-endian int64, and the value is a `leasepb.Lease`.
public record LeaseRow(byte[] key, byte[] value) {
    static LeaseRow of(long id, long ttlSeconds) {
        return of(id, ttlSeconds, 0);
    }

    static LeaseRow of(long id, long ttlSeconds, long checkpointSeconds) {
        var lease = Lease.newBuilder().setID(id).setTTL(ttlSeconds).setRemainingTTL(checkpointSeconds);
        return new LeaseRow(key(id), lease.build().toByteArray());
    }

    /// Returns the key under which a lease is stored.
    public static byte[] key(long id) {
        return ByteBuffer.allocate(Long.BYTES).putLong(id).array();
    }

    /// Decodes the row.
    ///
    /// @throws InvalidProtocolBufferException if the value is malformed or its ID does not match the key
    Lease decode() throws InvalidProtocolBufferException {
        var lease = Lease.parseFrom(value);
        if (key.length != Long.BYTES || ByteBuffer.wrap(key).getLong() != lease.getID()) {
            throw new InvalidProtocolBufferException("lease " + lease.getID() + " is stored under another key");
        }
        return lease;
    }
}
