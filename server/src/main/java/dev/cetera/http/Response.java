package dev.cetera.http;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.Map;

/// The response of an HTTP endpoint. Immutable.
///
/// @param headers the headers other than content type and content length
public record Response(int status, String contentType, ByteString body, Map<String, String> headers) {
    static final String TEXT = "text/plain; charset=utf-8";
    public static final String JSON = "application/json";
    public static final String PROTOBUF = "application/protobuf";

    public Response {
        headers = Map.copyOf(headers);
    }

    public static Response of(int status, String contentType, String body) {
        return new Response(status, contentType, ByteString.copyFromUtf8(body), Map.of());
    }

    public static Response text(int status, String body) {
        return of(status, TEXT, body);
    }

    public static Response json(String body) {
        return of(200, JSON, body);
    }

    /// Returns a one-line plain text error, with MIME sniffing disabled.
    public static Response error(int status, String line) {
        return text(status, line + "\n").with("X-Content-Type-Options", "nosniff");
    }

    public static Response notAllowed(String allowed) {
        return error(405, "Method Not Allowed").with("Allow", allowed);
    }

    public Response with(String name, String value) {
        var more = new HashMap<>(headers);
        more.put(name, value);
        return new Response(status, contentType, body, more);
    }
}
