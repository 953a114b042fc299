package dev.cetera.node;

import dev.cetera.schema.KeyValue;
import java.util.List;

/// The key-values of an answer that is too long to be held in memory: read piece by piece, as of one moment,
/// by whoever has room for the next one. It holds the database open as it was at that moment, or a share of the
/// heap, until all has been read or it is closed.
///
/// Shared: any thread may call any method, but pieces are asked for one after the other.
public interface StreamedRange extends AutoCloseable {
    /// How many there are.
    long number();

    /// The sum of [KeyValue#listedBytes] over all of them.
    long bytes();

    /// Reads the next ones where long work is done: as many as it takes to come to a number of bytes, one at
    /// least. Empty after the last one, once this is closed, and when reading has taken too long in all.
    void next(long bytes, Callback<List<KeyValue>> callback);

    /// Reads all of them at once, on the caller's thread.
    void all(Callback<List<KeyValue>> callback);

    /// What has not been read is not wanted.
    @Override
    void close();
}
