package dev.cetera.lab.fuzz;

import static dev.cetera.lab.fuzz.Oracle.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.cetera.client.Key;
import dev.cetera.console.service.ConsoleException;
import dev.cetera.console.service.ExportFile;
import dev.cetera.console.value.ByteText;
import dev.cetera.console.value.DecodedValue;
import dev.cetera.console.value.DecodedValue.Format;
import dev.cetera.console.value.JsonLayout;
import dev.cetera.console.value.Syntax;
import dev.cetera.lab.fuzz.FuzzTarget.Budget;
import dev.cetera.text.TextFiles;
import java.nio.charset.CharacterCodingException;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;

/// Fuzz targets for the console's decoders: stored values, the editor's text and import files. Stateless.
final class ConsoleTargets {
    private static final int MAX_CHARS = 4_000;
    private static final int SHORT_CHARS = 21;
    private static final Budget BUDGET = new Budget(16L << 20, 4_000, 2_000);
    private static final ByteString KUBERNETES_MAGIC = ByteString.copyFromUtf8("k8s\0");

    /// Control characters other than tab and line feed, and bidirectional overrides.
    private static final Pattern INVISIBLE = Pattern.compile("[\\p{Cc}\\x{202a}-\\x{202e}&&[^\\t\\n]]");

    private static final String JSON = """
            {"apiVersion":"v1","kind":"A","metadata":{"managedFields":[{}]},"a":[1,-2.5e3,null,true,"x\\n\\"世"]}""";
    private static final String YAML = """
            ---
            a: &x [1, {b: "c\\x41"}]
            d: !tag |
              text
            e:
            - *x # comment
            """;

    private ConsoleTargets() {}

    /// Returns a target that renders a value in each of its formats, and as a key.
    static FuzzTarget value() {
        var seeds = List.of(JSON.getBytes(UTF_8), YAML.getBytes(UTF_8), new byte[] {0, '\\', 'x', -1, '\n'});
        return FuzzTarget.of("console-value", seeds, Set.of(), ConsoleTargets::render)
                .withMutations(JsonMutation.INSTANCE, Havoc.INSTANCE)
                .withBudget(BUDGET);
    }

    /// Returns a target that renders the protobuf envelope of a Kubernetes object.
    static FuzzTarget kubernetes() {
        var metadata = message(1, "web", 8, message(1, 86_400), 11, message(1, "app", 2, "true"));
        var container = message(1, "main", 6, message(3, 80), 8, message(1, message(1, "cpu", 2, message(1, "2"))));
        var pod = message(1, metadata, 2, message(2, container, 99, message(1, "new", 2, 7)));
        var service = message(1, metadata, 2, message(1, message(3, 80, 4, message(1, 1, 3, "http"))));
        var seeds = List.of(
                message(1, message(1, "v1", 2, "Pod"), 2, pod).toByteArray(),
                message(1, message(1, "v1", 2, "Service"), 2, service).toByteArray());
        return FuzzTarget.of(
                        "console-kubernetes",
                        seeds,
                        Set.of(),
                        input -> render(KUBERNETES_MAGIC
                                .concat(ByteString.copyFrom(input))
                                .toByteArray()))
                .withMutations(ProtoMutation.INSTANCE)
                .withBudget(BUDGET);
    }

    /// Encodes pairs of field number and value.
    private static ByteString message(Object... fields) {
        var message = UnknownFieldSet.newBuilder();
        for (int i = 0; i < fields.length; i += 2) {
            int number = (Integer) fields[i];
            switch (fields[i + 1]) {
                case Integer value -> message.mergeVarintField(number, value);
                case String value -> message.mergeLengthDelimitedField(number, ByteString.copyFromUtf8(value));
                default -> message.mergeLengthDelimitedField(number, (ByteString) fields[i + 1]);
            }
        }
        return message.build().toByteString();
    }

    private static String render(byte[] input) {
        var bytes = ByteString.copyFrom(input);
        var key = Key.of(input);
        require(ByteText.parseKey(ByteText.of(key)).equals(key), "a key's text names another key");
        if (ByteText.isPlain(input)) {
            require(ByteString.copyFromUtf8(ByteText.ofValue(input)).equals(bytes), "a plain value was changed");
        }
        require(!INVISIBLE.matcher(DecodedValue.summary(input)).find(), "the summary has invisible characters");
        var value = new DecodedValue(input);
        for (var format : value.formats()) {
            var full = value.render(format, MAX_CHARS);
            require(full.format() == format, "an offered format was not used");
            require(full.text().length() <= MAX_CHARS, "the rendering exceeds its limit");
            require(!INVISIBLE.matcher(full.text()).find(), "the rendering has invisible characters");
            var shortened = value.render(format, SHORT_CHARS);
            require(full.text().startsWith(shortened.text()), "a truncated rendering is not a prefix");
            require(shortened.truncated() == (full.text().length() > SHORT_CHARS), "truncation is misreported");
        }
        if (value.formats().contains(Format.JSON) && !bytes.startsWith(KUBERNETES_MAGIC)) {
            require(bytes.isValidUtf8(), "invalid UTF-8 is shown as JSON");
            require(Syntax.JSON.findError(bytes.toStringUtf8()) == null, "invalid JSON is shown as JSON");
        }
        return value.formats().toString();
    }

    /// Returns a target that checks the syntax of a text, and indents and compacts it.
    static FuzzTarget editor() {
        var seeds = List.of(JSON.getBytes(UTF_8), YAML.getBytes(UTF_8));
        return FuzzTarget.of("console-editor", seeds, Set.of(), input -> edit(new String(input, UTF_8)))
                .withMutations(JsonMutation.INSTANCE, Havoc.INSTANCE)
                .withBudget(BUDGET);
    }

    private static String edit(String text) {
        var yamlError = Syntax.YAML.findError(text);
        var compact = JsonLayout.compact(text);
        var indented = Objects.requireNonNullElse(JsonLayout.indent(text), text);
        require(JsonLayout.compact(indented).equals(compact), "indenting changed more than white space");
        if (Syntax.JSON.findError(text) == null) {
            require(Syntax.JSON.findError(indented) == null, "indenting broke the syntax");
            require(
                    JsonParser.parseString(compact)
                            .toString()
                            .equals(JsonParser.parseString(text).toString()),
                    "compacting changed the value");
        } else {
            require(compact.equals(text) && indented.equals(text), "invalid JSON was changed");
        }
        return "guessed " + Syntax.guess("key", text) + ", YAML error: " + yamlError;
    }

    /// Returns a target that compares an accepted import file with Gson's tree of it.
    static FuzzTarget importFile() {
        var seed = """
                {"prefix": "/a", "revision": 7, "entries": [
                  {"key": "/a/1", "value": "x\\n\\u4e16\\ud83d\\ude00"},
                  {"keyBase64": "L2H/", "valueBase64": "AA=="}]}""";
        return FuzzTarget.of(
                        "console-import",
                        List.of(seed.getBytes(UTF_8)),
                        Set.of(ConsoleException.class),
                        ConsoleTargets::readImport)
                .withMutations(JsonMutation.INSTANCE, Havoc.INSTANCE);
    }

    private static String readImport(byte[] input) {
        var file = ExportFile.parse(input);
        JsonObject tree;
        try {
            tree = JsonParser.parseString(TextFiles.decode(input)).getAsJsonObject();
        } catch (CharacterCodingException e) {
            throw new AssertionError("a file that is not text was accepted", e);
        }
        var entries = tree.getAsJsonArray("entries");
        require(entries.size() == file.entries().size(), "the number of entries differs");
        var keys = new HashSet<Key>();
        for (int i = 0; i < entries.size(); i++) {
            var entry = file.entries().get(i);
            var object = entries.get(i).getAsJsonObject();
            require(entry.key().startsWith(file.prefix()), "a key is outside the prefix");
            require(keys.add(entry.key()), "a key is repeated");
            require(hasFieldValue(object, "key", entry.key().bytes()), "another key would be imported");
            require(hasFieldValue(object, "value", entry.value().bytes()), "another value would be imported");
        }
        return entries.size() + " entries";
    }

    private static boolean hasFieldValue(JsonObject entry, String field, byte[] bytes) {
        return entry.has(field)
                ? entry.get(field).getAsString().equals(new String(bytes, UTF_8))
                : Arrays.equals(
                        Base64.getMimeDecoder()
                                .decode(entry.get(field + "Base64").getAsString()),
                        bytes);
    }
}
