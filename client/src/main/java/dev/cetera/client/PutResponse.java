package dev.cetera.client;

import java.util.Optional;

/// The response to an [Op.Put]. The header's revision is the revision of the put.
///
/// @param previous the previous key-value pair, if it was requested and the key existed
public record PutResponse(Header header, Optional<KeyValue> previous) implements OpResponse {}
