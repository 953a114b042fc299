package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A transaction: a consistent view of a bolt file.
public sealed interface Tx permits ReadTx, WriteTx {
    /// Returns the named bucket, or null if it does not exist.
    @Nullable
    Bucket bucket(byte[] name) throws CorruptionException;

    /// Returns the names of all top-level buckets, in order.
    List<byte[]> buckets() throws CorruptionException;

    /// Returns the ID of the commit that this transaction reads or, for a [WriteTx], creates.
    long txid();

    /// Checks the whole database and returns its inconsistencies, with bbolt's messages. The list is empty for a
    /// valid file.
    List<String> check() throws CorruptionException;
}
