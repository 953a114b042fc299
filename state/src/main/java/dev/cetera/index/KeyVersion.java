package dev.cetera.index;

/// What the index holds for one revision of a key. Immutable.
///
/// @param wasLive whether the key existed just before this revision
/// @param version the number of puts since the key was created, including this one
/// @param lease 0 for none
/// @param bytes the size of the stored record, so that a response can be sized without reading it
/// @param checksum the checksum of the stored record
public record KeyVersion(
        long main,
        int sub,
        boolean tombstone,
        boolean wasLive,
        long createRevision,
        long version,
        long lease,
        int bytes,
        int checksum) {
    /// Returns a version that has no record of its own.
    public static KeyVersion marker(long main, int sub, boolean tombstone, boolean wasLive) {
        return new KeyVersion(main, sub, tombstone, wasLive, 0, 0, 0, 0, 0);
    }

    public boolean isAt(long otherMain, long otherSub) {
        return main == otherMain && sub == otherSub;
    }

    boolean isAfter(long otherMain, int otherSub) {
        return compareRevisions(main, sub, otherMain, otherSub) < 0;
    }

    /// Returns the change in the number of live keys: 1, 0 or -1.
    int liveKeyDelta() {
        return (tombstone ? 0 : 1) - (wasLive ? 1 : 0);
    }

    public KeyVersion withWasLive(boolean live) {
        return new KeyVersion(main, sub, tombstone, live, createRevision, version, lease, bytes, checksum);
    }

    /// Compares two revisions in index order, in which the newer one comes first.
    static int compareRevisions(long main, int sub, long otherMain, int otherSub) {
        return main != otherMain ? Long.compare(otherMain, main) : Integer.compare(otherSub, sub);
    }
}
