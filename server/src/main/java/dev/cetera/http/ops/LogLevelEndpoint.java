package dev.cetera.http.ops;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import dev.cetera.http.HttpRouter;
import dev.cetera.http.Request;
import dev.cetera.http.Response;
import dev.cetera.logs.LogLevel;
import java.io.StringReader;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Serves `/config/local/log`, which changes the log level at run time. Thread-safe.
record LogLevelEndpoint(Consumer<LogLevel> told) implements HttpRouter.Handler {
    @Override
    public void serve(Request request, Consumer<Response> reply) {
        reply.accept(set(request));
    }

    private Response set(Request request) {
        if (!request.method().equals("PUT")) {
            return Response.notAllowed("PUT");
        }
        var name = level(request.body().toStringUtf8());
        if (name == null) {
            return message("Invalid json body");
        }
        var level = LogLevel.parse(name);
        if (level == null) {
            return message("Invalid log level " + name);
        }
        told.accept(level);
        return Response.of(204, Response.JSON, "");
    }

    /// Returns the `Level` field of the first JSON value, matching the name case-insensitively as Go does. Returns
    /// "" if the field is absent, and null if the JSON is malformed or has the wrong type.
    private static @Nullable String level(String json) {
        if (json.isBlank()) {
            return null;
        }
        var reader = new JsonReader(new StringReader(json));
        reader.setStrictness(Strictness.STRICT);
        JsonElement parsed;
        try {
            parsed = JsonParser.parseReader(reader);
        } catch (JsonParseException malformed) {
            return null;
        }
        if (!(parsed instanceof JsonObject object)) {
            return parsed.isJsonNull() ? "" : null;
        }
        var level = "";
        for (var field : object.entrySet()) {
            if (field.getKey().equalsIgnoreCase("Level") && !field.getValue().isJsonNull()) {
                if (!(field.getValue() instanceof JsonPrimitive text) || !text.isString()) {
                    return null;
                }
                level = text.getAsString();
            }
        }
        return level;
    }

    private static Response message(String text) {
        return Response.of(400, Response.JSON, new Gson().toJson(Map.of("message", text)));
    }
}
