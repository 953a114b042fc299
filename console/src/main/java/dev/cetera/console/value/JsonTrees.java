package dev.cetera.console.value;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.api.StreamDataWriter;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/// Parses JSON and prints it as indented JSON or YAML. Numbers keep their digits. Printing stops soon after a limit,
/// because indentation can multiply the size of a value. Stateless.
final class JsonTrees {
    private static final int MAX_DEPTH = 100;
    private static final Gson PRETTY = new GsonBuilder()
            .setPrettyPrinting()
            .serializeNulls()
            .disableHtmlEscaping()
            .create();
    private static final DumpSettings YAML =
            DumpSettings.builder().setSplitLines(false).build();

    private JsonTrees() {}

    /// Returns the object or array that `bytes` hold, or null if they hold anything else.
    static @Nullable JsonElement parse(byte[] bytes) {
        var text = new String(bytes, UTF_8);
        var reader = new JsonReader(new StringReader(text));
        reader.setStrictness(Strictness.STRICT);
        reader.setNestingLimit(MAX_DEPTH);
        try {
            if (reader.peek() != JsonToken.BEGIN_OBJECT && reader.peek() != JsonToken.BEGIN_ARRAY) {
                return null;
            }
            var tree = JsonParser.parseReader(reader);
            boolean wellFormed = Arrays.equals(text.getBytes(UTF_8), bytes);
            return wellFormed && reader.peek() == JsonToken.END_DOCUMENT ? tree : null;
        } catch (IOException | JsonParseException e) {
            return null;
        }
    }

    static String json(JsonElement tree, int maxChars) {
        return print(maxChars, out -> PRETTY.toJson(tree, out));
    }

    static String yaml(JsonElement tree, int maxChars) {
        return print(maxChars, out -> new Dump(YAML).dumpNode(node(tree), out));
    }

    private static String print(int maxChars, Consumer<BoundedWriter> printer) {
        var out = new BoundedWriter(maxChars);
        try {
            printer.accept(out);
        } catch (LimitReachedException e) {
            return out.toString();
        }
        return out.toString();
    }

    private static Node node(JsonElement element) {
        return switch (element) {
            case JsonObject object -> {
                List<NodeTuple> entries = new ArrayList<>();
                object.asMap().forEach((name, value) -> entries.add(new NodeTuple(string(name), node(value))));
                yield new MappingNode(Tag.MAP, entries, FlowStyle.BLOCK);
            }
            case JsonArray array ->
                new SequenceNode(
                        Tag.SEQ, array.asList().stream().map(JsonTrees::node).toList(), FlowStyle.BLOCK);
            case JsonPrimitive primitive when primitive.isString() -> string(primitive.getAsString());
            case JsonPrimitive primitive when primitive.isBoolean() -> scalar(Tag.BOOL, primitive.getAsString());
            case JsonPrimitive number ->
                scalar(number.getAsString().matches("-?\\d+") ? Tag.INT : Tag.FLOAT, number.getAsString());
            default -> scalar(Tag.NULL, "null");
        };
    }

    private static Node string(String text) {
        return new ScalarNode(Tag.STR, text, text.contains("\n") ? ScalarStyle.LITERAL : ScalarStyle.PLAIN);
    }

    private static Node scalar(Tag tag, String text) {
        return new ScalarNode(tag, text, ScalarStyle.PLAIN);
    }

    private static final class LimitReachedException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private static final class BoundedWriter extends StringWriter implements StreamDataWriter {
        private final int maxChars;

        BoundedWriter(int maxChars) {
            this.maxChars = maxChars;
        }

        @Override
        public void write(String text) {
            write(text, 0, text.length());
        }

        @Override
        public void write(String text, int offset, int length) {
            super.write(text, offset, length);
            if (getBuffer().length() > maxChars) {
                throw new LimitReachedException();
            }
        }
    }
}
