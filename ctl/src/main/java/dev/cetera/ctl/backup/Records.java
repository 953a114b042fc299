package dev.cetera.ctl.backup;

/// The constants of the blocks and records in a log segment.
///
/// Blocks follow from offset 156. A block's header has the compressed length (4), the raw length (4), the last revision
/// that is whole at its end (8), the checksum of the compressed data (4) and its own checksum (4). The data is a zlib
/// stream of records. A revision may span blocks; a record does not.
///
/// | Type (1) | Record | Fields |
/// |---|---|---|
/// | 1 | Put | Length (4), `mvccpb.KeyValue` |
/// | 2 | Delete | Length (4), `mvccpb.KeyValue` with only the key |
/// | 3 | End of a revision | Revision (8), time received (8), complete time of the log before it (8) |
/// | 4 | Lease | ID (8), granted TTL in seconds (8) |
/// | 5 | Hash | Revision (8), compaction revision (8), `HashKV` (4) |
///
/// The bytes of a put or delete are its row in the backend's key bucket, and its position in the revision is its
/// sub-revision. It belongs to the revision of the next record of type 3.
final class Records {
    /// A block header holds the compressed length, raw length, last complete revision, data checksum and header
    /// checksum.
    static final int BLOCK_HEADER_BYTES = 24;

    /// A block ends with the first record that takes it to this raw size.
    static final int BLOCK_BYTES = 1 << 20;

    /// The largest value that a backend stores.
    static final int MAX_ROW_BYTES = 256 << 20;

    /// The limit for a block's compressed and raw lengths.
    static final int MAX_BLOCK_BYTES = MAX_ROW_BYTES + 2 * BLOCK_BYTES;

    static final byte PUT = 1;
    static final byte DELETE = 2;
    static final byte END_OF_REVISION = 3;
    static final byte LEASE = 4;
    static final byte HASH = 5;

    private Records() {}
}
