package dev.cetera.ctl.v2;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import com.google.gson.stream.JsonReader;
import java.io.IOException;
import java.io.StringReader;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A response of the v2 API. Immutable.
///
/// @param index the header `X-Etcd-Index`, or "0"
record V2Response(int status, String index, String body) {
    /// The JSON nesting limit, at two levels per directory. Parsing and printing recurse, so the limit protects the
    /// stack.
    private static final int MAX_NESTING = 1024;

    record Message(@Nullable String message) {}

    /// Returns this response after checking its status.
    ///
    /// @throws IOException with the server's message, if the status is none of `expected`
    V2Response expect(Integer... expected) throws IOException {
        if (List.of(expected).contains(status)) {
            return this;
        }
        throw parse(Message.class).map(Message::message).map(IOException::new).orElseGet(this::unexpectedStatus);
    }

    IOException unexpectedStatus() {
        return new IOException("unexpected status code " + status);
    }

    <T> T json(Class<T> type) throws IOException {
        return parse(type).orElseThrow(V2Response::invalid);
    }

    static IOException invalid() {
        return new IOException(
                "client: response is invalid json. The endpoint is probably not valid etcd cluster endpoint.");
    }

    /// Returns an empty list for null, because Go encodes an empty list as `null` or omits it.
    static <T> List<T> orEmpty(@Nullable List<T> list) {
        return list == null ? List.of() : list;
    }

    private <T> Optional<T> parse(Class<T> type) {
        var reader = new JsonReader(new StringReader(body));
        reader.setNestingLimit(MAX_NESTING);
        try {
            return Optional.ofNullable(new Gson().fromJson(reader, type));
        } catch (JsonParseException _) {
            return Optional.empty();
        }
    }
}
