package dev.cetera.index;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// An immutable, sorted part of the index. Of two layers with the same key, one has only newer revisions of it than the
/// other. Thread-safe.
interface Layer {
    /// Returns the lowest main revision of any entry.
    long minRevision();

    /// Returns the highest main revision of any entry.
    long maxRevision();

    /// Returns the key's newest version at or before a revision, or null.
    @Nullable
    KeyVersion floor(byte[] key, long main, int sub) throws IOException;

    /// Adds the [deltas][KeyVersion#liveKeyDelta] of the entries in `[first, end)` up to revision `revision`. A
    /// null bound is open.
    void count(byte @Nullable [] first, byte @Nullable [] end, long revision, KeyCount total) throws IOException;

    /// Returns a cursor, which has no position before its first seek.
    ///
    /// @param revision the cursor may omit newer entries while it moves forward
    LayerCursor cursor(long revision);
}
