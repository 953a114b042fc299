package dev.cetera.http.v2;

import com.google.protobuf.ByteString;
import dev.cetera.rpc.ClientConnection;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One complete request to the v2 API. Immutable.
///
/// @param path the decoded path, as [dev.cetera.golang.RawText]
/// @param query the encoded query, without the question mark
/// @param commonName the common name of the verified client certificate; null if there is none
record V2Call(
        String method,
        String path,
        ByteString query,
        HttpHeaders headers,
        ByteString body,
        @Nullable String commonName,
        ClientConnection connection) {
    boolean isRead() {
        return method.equals("GET") || method.equals("HEAD");
    }

    /// Returns the header's value, or an empty string.
    String header(String name) {
        return headers.get(name, "");
    }

    /// Checks the HTTP method.
    ///
    /// @throws V2Exception with status 405 if the method is not one of `allowed`
    void requireMethod(String... allowed) {
        if (!List.of(allowed).contains(method)) {
            throw new V2Exception(Reply.methodNotAllowed().withHeader("Allow", String.join(",", allowed)));
        }
    }
}
