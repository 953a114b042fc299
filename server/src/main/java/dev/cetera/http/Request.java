package dev.cetera.http;

import com.google.protobuf.ByteString;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.List;

/// What a page is asked. Immutable once it is there.
///
/// @param path  without the query
/// @param query without the question mark; may be empty
public record Request(String method, String path, String query, HttpHeaders headers, ByteString body) {
    /// All that the query says for a name. One that can't be read says nothing.
    public List<String> parameters(String name) {
        try {
            return new QueryStringDecoder(query, false).parameters().getOrDefault(name, List.of());
        } catch (IllegalArgumentException unreadable) {
            return List.of();
        }
    }
}
