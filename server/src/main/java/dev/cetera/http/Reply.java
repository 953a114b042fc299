package dev.cetera.http;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.Map;

/// What a page answers. Immutable.
///
/// @param headers beside the content's type and length
public record Reply(int status, String contentType, ByteString body, Map<String, String> headers) {
    static final String TEXT = "text/plain; charset=utf-8";
    public static final String JSON = "application/json";
    public static final String PROTOBUF = "application/protobuf";

    public Reply {
        headers = Map.copyOf(headers);
    }

    public static Reply of(int status, String contentType, String body) {
        return new Reply(status, contentType, ByteString.copyFromUtf8(body), Map.of());
    }

    public static Reply text(int status, String body) {
        return of(status, TEXT, body);
    }

    public static Reply json(String body) {
        return of(200, JSON, body);
    }

    /// A line of text that browsers shall not take for something else.
    public static Reply error(int status, String line) {
        return text(status, line + "\n").with("X-Content-Type-Options", "nosniff");
    }

    public static Reply notAllowed(String allowed) {
        return error(405, "Method Not Allowed").with("Allow", allowed);
    }

    public Reply with(String name, String value) {
        var more = new HashMap<>(headers);
        more.put(name, value);
        return new Reply(status, contentType, body, more);
    }
}
