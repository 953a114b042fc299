package dev.cetera.http;

import com.google.protobuf.ByteString;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;

/// The response of an HTTP endpoint. Immutable.
///
/// @param headers the headers other than content type and content length
public record Response(int status, String contentType, ByteString body, Map<String, String> headers) {
    static final String TEXT = "text/plain; charset=utf-8";
    public static final String JSON = "application/json";
    public static final String PROTOBUF = "application/protobuf";
    private static final Pattern GZIP = Pattern.compile("(^|[, ])gzip(?! *; *q=[0.]+ *(,|$))");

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
        return text(status, line + "\n").withHeader("X-Content-Type-Options", "nosniff");
    }

    public static Response methodNotAllowed(String allowedMethods) {
        return error(405, "Method Not Allowed").withHeader("Allow", allowedMethods);
    }

    /// Returns a redirect with the status and body of the Go server in an etcd release.
    public static Response redirect(Version release, String method, String location) {
        boolean temporary = Feature.TEMPORARY_REDIRECT.in(release);
        var link = location.replace("&", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;")
                .replace("\"", "&#34;")
                .replace("'", "&#39;");
        var body = "<a href=\"" + link + "\">" + (temporary ? "Temporary Redirect" : "Moved Permanently") + "</a>.\n\n";
        boolean isGet = method.equals("GET");
        var type = isGet || method.equals("HEAD") ? "text/html; charset=utf-8" : "";
        return of(temporary ? 307 : 301, type, isGet ? body : "").withHeader("Location", location);
    }

    /// Returns this response, compressed if the request accepts gzip.
    public Response compressedFor(Request request) {
        if (!GZIP.matcher(request.headers().get("Accept-Encoding", "")).find()) {
            return this;
        }
        var compressed = ByteString.newOutput();
        try (var gzip = new GZIPOutputStream(compressed)) {
            body.writeTo(gzip);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new Response(status, contentType, compressed.toByteString(), headers)
                .withHeader("Content-Encoding", "gzip");
    }

    public Response withHeader(String name, String value) {
        var newHeaders = new HashMap<>(headers);
        newHeaders.put(name, value);
        return new Response(status, contentType, body, newHeaders);
    }
}
