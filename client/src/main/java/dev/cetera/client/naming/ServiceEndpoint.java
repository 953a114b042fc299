package dev.cetera.client.naming;

import dev.cetera.client.Key;
import dev.cetera.client.KeyValue;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/// One registered instance of a service.
///
/// @param id the key's suffix after `service/`
/// @param address the `Addr` of the key's value, as in Go; the ID if the value has none
/// @param metadata the value's `Metadata`: a `Map`, `List`, `String`, `Number` or `Boolean`, or null
public record ServiceEndpoint(
        String id, String address, @Nullable Object metadata) {
    /// JSON is a subset of YAML 1.2, and only JSON's types are constructed.
    private static final LoadSettings JSON = LoadSettings.builder()
            .setAllowDuplicateKeys(true)
            .setMaxAliasesForCollections(0)
            .build();

    static ServiceEndpoint of(Key prefix, KeyValue kv) {
        var id = kv.key().without(prefix.length()).string();
        var fields = fields(kv.value().string());
        return new ServiceEndpoint(
                id,
                field(fields, "Addr") instanceof String text && !text.isEmpty() ? text : id,
                field(fields, "Metadata"));
    }

    /// Another program may have stored anything under the prefix. In JSON a tab can only be white space, which YAML
    /// refuses as indentation.
    private static Map<?, ?> fields(String value) {
        try {
            return new Load(JSON).loadFromString(value.replace('\t', ' ')) instanceof Map<?, ?> map ? map : Map.of();
        } catch (RuntimeException | StackOverflowError e) {
            return Map.of();
        }
    }

    /// Go's decoder ignores the case of a name.
    private static @Nullable Object field(Map<?, ?> fields, String name) {
        for (var field : fields.entrySet()) {
            if (name.equalsIgnoreCase(Objects.toString(field.getKey()))) {
                return field.getValue();
            }
        }
        return null;
    }
}
