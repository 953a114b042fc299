package dev.cetera.http.v2;

import dev.cetera.golang.GoJson;
import dev.cetera.http.Response;
import dev.cetera.v2.V2Error;
import dev.cetera.v2.V2Event;
import dev.cetera.v2.V2Watcher;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A response of the v2 API. Its body can be written once.
///
/// @param watch if not null, its events follow the body; the receiver of the reply must close it
record Reply(
        int status,
        Map<String, String> headers,
        Body body,
        @Nullable Watch watch) {
    /// A watcher, and the observer of the events that are sent from it.
    record Watch(V2Watcher watcher, Consumer<V2Event> onEventSent) {}

    private static final Map<String, String> JSON = Map.of("Content-Type", Response.JSON);

    static Reply empty(int status) {
        return new Reply(status, Map.of(), new Body(), null);
    }

    static Reply json(int status, String json) {
        return json(status, new Body().appendRaw(json));
    }

    static Reply json(int status, Body body) {
        return new Reply(status, JSON, body, null);
    }

    static Reply watch(Watch watch) {
        return new Reply(200, JSON, new Body(), watch);
    }

    static Reply text(int status, String text) {
        return new Reply(status, Map.of("Content-Type", "text/plain; charset=utf-8"), new Body().appendRaw(text), null);
    }

    static Reply methodNotAllowed() {
        return text(405, "Method Not Allowed\n").withHeader("X-Content-Type-Options", "nosniff");
    }

    /// Returns an error in the format of the members, stats and auth endpoints.
    static Reply message(int status, String message) {
        return json(status, "{\"message\":" + GoJson.quote(message) + "}");
    }

    /// Returns an error in the format of the keys endpoint.
    static Reply error(V2Error error) {
        int status = switch (error.code()) {
            case KEY_NOT_FOUND -> 404;
            case NOT_A_FILE, DIRECTORY_NOT_EMPTY -> 403;
            case COMPARE_FAILED, KEY_EXISTS -> 412;
            case UNAUTHORIZED -> 401;
            case RAFT_INTERNAL -> 500;
            default -> 400;
        };
        return json(status, KeysJson.error(error)).withHeader("X-Etcd-Index", Long.toUnsignedString(error.index()));
    }

    Reply withHeader(String header, String value) {
        var newHeaders = new HashMap<>(headers);
        newHeaders.put(header, value);
        return new Reply(status, newHeaders, body, watch);
    }

    Reply withStatus(int newStatus) {
        return new Reply(newStatus, headers, body, watch);
    }
}
