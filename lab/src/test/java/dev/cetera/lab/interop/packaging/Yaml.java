package dev.cetera.lab.interop.packaging;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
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
    static JsonElement get(JsonElement root, String path) {
        var element = find(root, path);
        if (element == null) {
            throw new AssertionError("no " + path + " in " + root);
        }
        return element;
    }

    static boolean has(JsonElement root, String path) {
        return find(root, path) != null;
    }

    private static @Nullable JsonElement find(JsonElement root, String path) {
        var element = root;
        for (var segment : path.split("\\.", -1)) {
            element = element.isJsonArray()
                    ? element.getAsJsonArray().get(Integer.parseInt(segment))
                    : element.getAsJsonObject().get(segment);
            if (element == null) {
                return null;
            }
        }
        return element;
    }

    static String text(JsonElement root, String path) {
        return get(root, path).getAsString();
    }

    static List<JsonElement> list(JsonElement root, String path) {
        return get(root, path).getAsJsonArray().asList();
    }

    static List<String> texts(JsonElement root, String path) {
        return list(root, path).stream().map(JsonElement::getAsString).toList();
    }

    static List<JsonElement> listOrEmpty(JsonElement root, String path) {
        return has(root, path) ? list(root, path) : List.of();
    }

    /// Replaces each `$(NAME)` in an argument of a container, as Kubernetes does.
    static String expand(String argument, Map<String, String> variables) {
        var result = argument;
        for (var variable : variables.entrySet()) {
            result = result.replace("$(" + variable.getKey() + ")", variable.getValue());
        }
        return result;
    }

    /// Returns the part of a probe's URL after the host, such as `:2381/readyz`.
    static String probeTarget(JsonElement container, String probe) {
        var port = list(container, "ports").stream()
                .filter(candidate -> text(candidate, "name").equals(text(container, probe + ".httpGet.port")))
                .findFirst()
                .orElseThrow();
        return ":" + get(port, "containerPort").getAsInt() + text(container, probe + ".httpGet.path");
    }
}
