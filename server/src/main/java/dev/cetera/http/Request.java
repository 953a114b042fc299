package dev.cetera.http;

import com.google.protobuf.ByteString;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.List;

/// A request to an HTTP endpoint. Not modified after construction.
///
/// @param path the path, without the query
/// @param query the query, without the question mark; may be empty
public record Request(String method, String path, String query, HttpHeaders headers, ByteString body) {
    /// Returns whether the method is GET or HEAD.
    public boolean isRead() {
        return method.equals("GET") || method.equals("HEAD");
    }

    /// Returns all values of a query parameter, or none if the query is malformed.
    public List<String> parameters(String name) {
        try {
            return new QueryStringDecoder(query, false).parameters().getOrDefault(name, List.of());
        } catch (IllegalArgumentException e) {
            return List.of();
        }
    }
}
