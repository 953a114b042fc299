package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import org.jspecify.annotations.Nullable;

/// An ordered map of byte strings, as seen by one transaction. Keys are compared as unsigned bytes.
public sealed interface Bucket permits ReadBucket, BucketWriter {
    /// Returns a copy of the key's value, or null if the key does not exist.
    byte @Nullable [] get(byte[] key) throws CorruptionException;

    /// Returns a cursor positioned before the first key. In a [WriteTx], modifying the bucket invalidates its cursors.
    Cursor cursor();
}
