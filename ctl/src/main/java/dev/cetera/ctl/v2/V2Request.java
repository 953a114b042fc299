package dev.cetera.ctl.v2;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.gson.Gson;
import dev.cetera.golang.RawText;
import java.net.URLEncoder;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// A request to the v2 API, independent of the endpoint. Immutable.
///
/// @param target the escaped path and query
/// @param contentType empty if there is no body
record V2Request(String method, String target, String contentType, String body, Kind kind) {
    enum Kind {
        /// Retried on the next endpoint after any failure.
        REPEATABLE,
        /// Retried on the next endpoint only if it was not sent, because a second execution would report an error.
        ONCE,
        /// A long poll, without a timeout.
        WATCH
    }

    /// Creates a repeatable request without a body.
    ///
    /// @param path unescaped, as [RawText]
    static V2Request of(String method, String path) {
        var escaped = escape(path).replace("+", "%20").replace("%2F", "/");
        return new V2Request(method, escaped, "", "", Kind.REPEATABLE);
    }

    V2Request withQuery(Map<String, String> parameters) {
        var query = parameters.isEmpty() ? "" : "?" + encode(parameters);
        return new V2Request(method, target + query, contentType, body, kind);
    }

    V2Request withForm(Map<String, String> fields) {
        return new V2Request(method, target, "application/x-www-form-urlencoded", encode(fields), kind);
    }

    V2Request withJson(Map<String, ?> fields) {
        return new V2Request(method, target, "application/json", new Gson().toJson(new TreeMap<>(fields)), kind);
    }

    V2Request withKind(Kind newKind) {
        return new V2Request(method, target, contentType, body, newKind);
    }

    /// Returns the absolute path without empty, `.` and `..` segments. A final slash is kept.
    static String canonical(String path) {
        var segments = new ArrayDeque<String>();
        for (var segment : path.split("/", -1)) {
            if (segment.equals("..")) {
                segments.pollLast();
            } else if (!segment.isEmpty() && !segment.equals(".")) {
                segments.add(segment);
            }
        }
        return "/" + String.join("/", segments) + (path.endsWith("/") && !segments.isEmpty() ? "/" : "");
    }

    /// Returns the path of a user, role or member. A name must not be able to address another resource.
    static String resource(String collection, String name) throws ExitException {
        if (name.contains("/") || name.matches("\\.{0,2}")) {
            throw new ExitException(ExitException.FAILURE, "invalid name \"" + name + "\"");
        }
        return collection + "/" + name;
    }

    private static String encode(Map<String, String> fields) {
        return new TreeMap<>(fields)
                .entrySet().stream()
                        .map(field -> field.getKey() + "=" + escape(field.getValue()))
                        .collect(Collectors.joining("&"));
    }

    private static String escape(String raw) {
        return URLEncoder.encode(RawText.bytes(raw).toString(ISO_8859_1), ISO_8859_1);
    }
}
