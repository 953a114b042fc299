package dev.cetera.lab.interop.packaging;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.util.List;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/// Reads manifests as JSON trees. Stateless.
final class Yaml {
    private Yaml() {}

    static JsonObject parse(String text) {
        return new Gson()
                .toJsonTree(new Load(LoadSettings.builder().build()).loadFromString(text))
                .getAsJsonObject();
    }

    /// Returns the element at a path of keys and indexes, such as `spec.containers.0`.
    static JsonElement at(JsonElement root, String path) {
        var element = root;
        for (var step : path.split("\\.", -1)) {
            element = element.isJsonArray()
                    ? element.getAsJsonArray().get(Integer.parseInt(step))
                    : element.getAsJsonObject().get(step);
            if (element == null) {
                throw new AssertionError("no " + path + " in " + root);
            }
        }
        return element;
    }

    static String text(JsonElement root, String path) {
        return at(root, path).getAsString();
    }

    static List<JsonElement> list(JsonElement root, String path) {
        return at(root, path).getAsJsonArray().asList();
    }

    static List<String> texts(JsonElement root, String path) {
        return list(root, path).stream().map(JsonElement::getAsString).toList();
    }
}
