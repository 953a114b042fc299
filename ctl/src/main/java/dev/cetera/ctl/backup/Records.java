package dev.cetera.ctl.backup;

/// The constants of the blocks and records in a log segment.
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
