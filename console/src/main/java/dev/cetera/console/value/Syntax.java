package dev.cetera.console.value;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.api.lowlevel.Parse;
import org.snakeyaml.engine.v2.events.CollectionEndEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/// A syntax that the editor checks before it saves a value.
public enum Syntax {
    JSON,
    YAML;

    /// Bounds the recursion of the YAML composer.
    private static final int MAX_DEPTH = 100;

    /// Excludes an INI section such as `[main]`.
    private static final Pattern JSON_START = Pattern.compile("\\s*+(\\{|\\[\\s*+([-\\d\"{\\[\\]]|true|false|null|$))");

    private static final Pattern YAML_START = Pattern.compile("(#.*+\\n|\\n){0,50}+(---\\s|- |[\\w./-]{1,200}:\\s)");
    private static final Pattern JSON_POSITION = Pattern.compile(" at line (\\d+) column (\\d+)");

    /// Aliases are never expanded, so their number needs no limit.
    private static final LoadSettings YAML_SETTINGS = LoadSettings.builder()
            .setCodePointLimit(Integer.MAX_VALUE)
            .setMaxAliasesForCollections(Integer.MAX_VALUE)
            .setAllowNonScalarKeys(true)
            .setBufferSize(64 << 10)
            .build();

    /// Returns the syntax that the key's extension or the start of the text suggests, or null if there is none.
    public static @Nullable Syntax guess(String key, String text) {
        if (key.endsWith(".yaml") || key.endsWith(".yml")) {
            return YAML;
        }
        if (key.endsWith(".json") || JSON_START.matcher(text).lookingAt()) {
            return JSON;
        }
        return YAML_START.matcher(text).lookingAt() ? YAML : null;
    }

    /// Returns the first error in `text` with its position, or null if the text is valid.
    public @Nullable String findError(String text) {
        return this == JSON ? findJsonError(text) : findYamlError(text);
    }

    private static @Nullable String findJsonError(String text) {
        var reader = new JsonReader(new StringReader(text));
        reader.setStrictness(Strictness.STRICT);
        reader.setNestingLimit(MAX_DEPTH);
        try {
            // JsonReader.skipValue would accept control characters in strings.
            while (true) {
                switch (reader.peek()) {
                    case BEGIN_ARRAY -> reader.beginArray();
                    case END_ARRAY -> reader.endArray();
                    case BEGIN_OBJECT -> reader.beginObject();
                    case END_OBJECT -> reader.endObject();
                    case NAME -> {
                        var _ = reader.nextName();
                    }
                    case STRING -> {
                        var _ = reader.nextString();
                    }
                    case NUMBER, BOOLEAN, NULL -> reader.skipValue();
                    case END_DOCUMENT -> {
                        return null;
                    }
                }
            }
        } catch (IOException e) {
            return describeJsonError(e);
        }
    }

    /// Returns the cause and position in a failure of Gson's reader, without its advice to programmers.
    public static String describeJsonError(IOException failure) {
        var message = String.valueOf(failure.getMessage());
        var position = JSON_POSITION.matcher(message);
        if (!position.find()) {
            return "unexpected text";
        }
        var cause = message.startsWith("Use JsonReader") ? "unexpected text" : message.substring(0, position.start());
        return Character.toLowerCase(cause.charAt(0)) + cause.substring(1) + " near line " + position.group(1)
                + ", column " + position.group(2);
    }

    private static @Nullable String findYamlError(String text) {
        try {
            int depth = 0;
            for (var event : new Parse(YAML_SETTINGS).parseString(text)) {
                if (event instanceof CollectionEndEvent) {
                    depth--;
                } else if (event instanceof CollectionStartEvent && ++depth > MAX_DEPTH) {
                    return "nesting limit " + MAX_DEPTH + " reached" + position(event.getStartMark());
                }
            }
            var pending = new ArrayDeque<Node>();
            new Compose(YAML_SETTINGS).composeAllFromString(text).forEach(pending::add);
            return findRepeatedKey(pending);
        } catch (MarkedYamlEngineException e) {
            return e.getProblem() + position(e.getProblemMark());
        } catch (YamlEngineException e) {
            return e.getMessage();
        } catch (NumberFormatException e) {
            // The library's scanner throws this, for example when the text ends inside an escape sequence.
            return "invalid escape sequence";
        }
    }

    /// The library detects repeated keys only when it constructs objects, which fails for applications' own tags.
    private static @Nullable String findRepeatedKey(ArrayDeque<Node> pending) {
        Set<Node> visited = Collections.newSetFromMap(new IdentityHashMap<>());
        while (!pending.isEmpty()) {
            var node = pending.remove();
            if (node instanceof SequenceNode sequence && visited.add(node)) {
                pending.addAll(sequence.getValue());
            } else if (node instanceof MappingNode mapping && visited.add(node)) {
                var keys = new HashSet<String>();
                for (var entry : mapping.getValue()) {
                    if (entry.getKeyNode() instanceof ScalarNode key
                            && !keys.add(key.getTag().getValue() + " " + key.getValue())) {
                        return "repeated key" + position(key.getStartMark());
                    }
                    pending.add(entry.getValueNode());
                }
            }
        }
        return null;
    }

    private static String position(Optional<Mark> mark) {
        return mark.map(location -> " near line " + (location.getLine() + 1) + ", column " + (location.getColumn() + 1))
                .orElse("");
    }
}
