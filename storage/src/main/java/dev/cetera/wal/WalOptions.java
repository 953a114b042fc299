package dev.cetera.wal;

/// The settings of a WAL.
///
/// @param segmentBytes the size preallocated for a segment; the first append that finds this much written cuts a new
///     one
public record WalOptions(long segmentBytes) {
    public static final WalOptions DEFAULTS = new WalOptions(64_000_000);

    public WalOptions {
        if (segmentBytes < 1) {
            throw new IllegalArgumentException("segmentBytes " + segmentBytes);
        }
    }
}
