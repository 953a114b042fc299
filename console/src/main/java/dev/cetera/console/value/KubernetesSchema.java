package dev.cetera.console.value;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The names and types of the protobuf fields of common Kubernetes kinds, read from `kubernetes-fields.txt`. Immutable.
final class KubernetesSchema {
    private static final Pattern FIELD = Pattern.compile("(\\d+):(\\w*)(\\[]|\\{}|\\?)?(?:=(\\w+))?");
    private static final Map<String, Map<Integer, Field>> MESSAGES = load();

    private KubernetesSchema() {}

    /// How a field appears in its object.
    enum Shape {
        SINGLE,
        OMITTED_IF_ZERO,
        LIST,
        MAP
    }

    /// A field of a message.
    ///
    /// @param name empty if the fields of its message belong to the enclosing object
    record Field(String name, Shape shape, String type) {}

    static @Nullable Field field(String message, int number) {
        return MESSAGES.getOrDefault(message, Map.of()).get(number);
    }

    static boolean has(String message) {
        return MESSAGES.containsKey(message);
    }

    private static Map<String, Map<Integer, Field>> load() {
        var messages = new HashMap<String, Map<Integer, Field>>();
        try (var in = Objects.requireNonNull(KubernetesSchema.class.getResourceAsStream("kubernetes-fields.txt"))) {
            var text = new String(in.readAllBytes(), UTF_8).replaceAll("(?m)^#.*\n", "");
            text.replace("\n ", " ").lines().filter(line -> !line.isBlank()).forEach(line -> {
                var fields = new HashMap<Integer, Field>();
                for (var matcher = FIELD.matcher(line); matcher.find(); ) {
                    var type = Objects.requireNonNullElse(matcher.group(4), "string");
                    fields.put(
                            Integer.valueOf(matcher.group(1)),
                            new Field(matcher.group(2), shape(matcher.group(3)), type));
                }
                messages.put(line.substring(0, line.indexOf(' ')), Map.copyOf(fields));
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Map.copyOf(messages);
    }

    private static Shape shape(@Nullable String suffix) {
        return switch (suffix) {
            case null -> Shape.SINGLE;
            case "[]" -> Shape.LIST;
            case "{}" -> Shape.MAP;
            default -> Shape.OMITTED_IF_ZERO;
        };
    }
}
