package dev.cetera.client;

import java.util.List;

/// The response to an [Op.Delete].
///
/// @param deleted the number of deleted keys
/// @param previous the deleted key-value pairs, if requested
public record DeleteResponse(Header header, long deleted, List<KeyValue> previous) implements OpResponse {
    public DeleteResponse {
        previous = List.copyOf(previous);
    }
}
