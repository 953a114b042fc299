package dev.cetera.client;

import java.util.List;
import java.util.Optional;

/// The response to an [Op.Get].
///
/// @param more whether the limit truncated the result
/// @param count the number of keys in the range, including those beyond the limit
public record GetResponse(Header header, List<KeyValue> kvs, boolean more, long count) implements OpResponse {
    public GetResponse {
        kvs = List.copyOf(kvs);
    }

    /// Returns the first key-value pair, if there is one.
    public Optional<KeyValue> first() {
        return kvs.isEmpty() ? Optional.empty() : Optional.of(kvs.get(0));
    }
}
