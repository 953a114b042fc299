package dev.cetera.http.v2;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import dev.cetera.golang.GoJson;
import dev.cetera.http.json.JsonSyntax;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Reads a JSON object as Go decodes one into a struct: names match in any case, null means absent, and unknown fields
/// are ignored. Every method throws [IllegalArgumentException] with Go's message. Immutable.
final class JsonFields {
    private final JsonObject object;

    private JsonFields(JsonElement value, String target) {
        requireType(value, JsonElement::isJsonObject, target);
        object = value.isJsonNull() ? new JsonObject() : value.getAsJsonObject();
    }

    /// Parses a JSON object.
    ///
    /// @param type the Go type to name in the error if the text is not an object
    static JsonFields parse(ByteString json, String type) {
        var error = JsonSyntax.error(json.toByteArray());
        if (error != null) {
            throw new IllegalArgumentException(error);
        }
        try {
            return new JsonFields(JsonParser.parseString(json.toStringUtf8()), "value of type " + type);
        } catch (JsonParseException e) {
            throw new IllegalArgumentException("exceeded max depth", e);
        }
    }

    /// Returns an empty string for an absent field.
    String string(String name) {
        return string(field(name), name);
    }

    private static String string(JsonElement value, String name) {
        requireType(value, element -> kind(element).equals("string"), "struct field ." + name + " of type string");
        return value.isJsonNull() ? "" : value.getAsString();
    }

    /// Returns null for an absent field.
    @Nullable
    List<String> strings(String name) {
        var value = field(name);
        requireType(value, JsonElement::isJsonArray, "struct field ." + name + " of type []string");
        if (value.isJsonNull()) {
            return null;
        }
        var strings = new ArrayList<String>();
        value.getAsJsonArray().forEach(element -> strings.add(string(element, name)));
        return strings;
    }

    List<String> stringsOrEmpty(String name) {
        var strings = strings(name);
        return strings == null ? List.of() : strings;
    }

    /// Returns an empty object for an absent field.
    JsonFields object(String name) {
        return new JsonFields(field(name), "struct field ." + name + " of type struct");
    }

    private JsonElement field(String name) {
        JsonElement match = JsonNull.INSTANCE;
        for (var entry : object.entrySet()) {
            if (entry.getKey().equalsIgnoreCase(name)) {
                match = entry.getValue();
            }
        }
        return match;
    }

    private static void requireType(JsonElement value, Predicate<JsonElement> hasExpectedType, String target) {
        if (!value.isJsonNull() && !hasExpectedType.test(value)) {
            throw new IllegalArgumentException("json: cannot unmarshal " + kind(value) + " into Go " + target);
        }
    }

    private static String kind(JsonElement value) {
        return switch (value) {
            case JsonArray _ -> "array";
            case JsonPrimitive primitive -> primitive.isString() ? "string" : primitive.isNumber() ? "number" : "bool";
            default -> "object";
        };
    }

    /// Formats a list as Go marshals a slice: `null` if it is null.
    static String json(@Nullable List<String> strings) {
        return strings == null
                ? "null"
                : GoJson.quoteAll(new StringBuilder(), strings).toString();
    }
}
