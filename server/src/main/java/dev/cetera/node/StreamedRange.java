package dev.cetera.node;

import dev.cetera.schema.KeyValue;
import java.util.List;

/// The key-values of a response too large to hold in memory, read in chunks from one consistent view as the consumer
/// becomes ready. It holds a read transaction, and the memory of any sort, until it is fully read or closed.
///
/// Thread-safe, but chunks must be requested one at a time.
public interface StreamedRange extends AutoCloseable {
    /// Returns the total number of key-values.
    long kvCount();

    /// Returns the sum of [KeyValue#repeatedFieldBytes] over all key-values.
    long bytes();

    /// Returns the size of the largest key-value, by which a chunk can exceed the size that was requested.
    default int maxKvBytes() {
        return 0;
    }

    /// Reads the next chunk on a worker: enough key-values to reach `bytes`, and at least one. The chunk is empty
    /// at the end and after [#close].
    void readNext(long bytes, Callback<List<KeyValue>> callback);

    /// Reads all key-values at once on the calling thread.
    void readAll(Callback<List<KeyValue>> callback);

    /// Discards the unread key-values.
    @Override
    void close();
}
