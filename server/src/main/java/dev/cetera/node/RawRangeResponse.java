package dev.cetera.node;

import dev.cetera.schema.KeyValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The result of a range read in stored form, so that each key-value's bytes go to the wire without re-encoding.
///
/// @param revision the store's revision at the time of the read, not the requested revision
/// @param kvs the key-values in response order, filtered, sorted and limited; without values for a keys-only request
/// @param stream for a large result, a stream of all the key-values in the same form; `kvs` is then empty. The receiver
///     must close it
/// @param more whether the limit truncated the result
/// @param count the number of keys in the range before the limit and filters
public record RawRangeResponse(
        long revision, List<KeyValue> kvs, @Nullable StreamedRange stream, boolean more, long count) {
    /// Creates a result that is entirely in memory.
    public RawRangeResponse(long revision, List<KeyValue> kvs, boolean more, long count) {
        this(revision, kvs, null, more, count);
    }

    /// Returns the number of key-values in the response.
    public long kvCount() {
        return stream == null ? kvs.size() : stream.kvCount();
    }
}
