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
record LogLevelEndpoint(Consumer<LogLevel> onLevelChange) implements HttpRouter.Handler {
    @Override
    public void serve(Request request, Consumer<Response> reply) {
        reply.accept(setLevel(request));
    }

    private Response setLevel(Request request) {
        if (!request.method().equals("PUT")) {
            return Response.methodNotAllowed("PUT");
        }
        var name = parseLevelName(request.body().toStringUtf8());
        if (name == null) {
            return badRequest("Invalid json body");
        }
        var level = LogLevel.parse(name);
        if (level == null) {
            return badRequest("Invalid log level " + name);
        }
        onLevelChange.accept(level);
        return Response.of(204, Response.JSON, "");
    }

    /// Returns the `Level` field of the first JSON value, matching the name case-insensitively as Go does. Returns
    /// "" if the field is absent, and null if the JSON is malformed or has the wrong type.
    private static @Nullable String parseLevelName(String json) {
        if (json.isBlank()) {
            return null;
        }
        var reader = new JsonReader(new StringReader(json));
        reader.setStrictness(Strictness.STRICT);
        JsonElement parsed;
        try {
            parsed = JsonParser.parseReader(reader);
        } catch (JsonParseException e) {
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

    private static Response badRequest(String text) {
        return Response.of(400, Response.JSON, new Gson().toJson(Map.of("message", text)));
    }
}
