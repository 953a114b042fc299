package dev.cetera.console.value;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A value, with its structure if it is JSON or a Kubernetes object. Immutable.
public final class DecodedValue {
    private static final Pattern YAML_START =
            Pattern.compile("(---\\n|#.*\\n|\\n){0,50}[\\w.-]{1,200}:( .*)?\\n[ \\w#-]");

    private final byte[] bytes;
    private final boolean plain;
    private final @Nullable JsonElement tree;

    /// The ways to display a value.
    public enum Format {
        TEXT,
        JSON,
        YAML,
        HEX
    }

    /// A value's text, and whether it was truncated.
    public record Rendering(Format format, String text, boolean truncated) {}

    /// Decodes `bytes`, which the caller must not change afterwards.
    public DecodedValue(byte[] bytes) {
        this.bytes = bytes;
        this.plain = ByteText.isPlain(bytes);
        this.tree = KubernetesProtobuf.matches(bytes) ? KubernetesProtobuf.decode(bytes) : JsonTrees.parse(bytes);
    }

    /// Returns one short line for the first bytes of a value: the type of a protobuf Kubernetes object, or else text.
    public static String summary(byte[] valuePrefix) {
        var type = KubernetesProtobuf.type(valuePrefix);
        return ByteText.ofValue(type == null ? valuePrefix : type.getBytes(UTF_8))
                .replaceAll("\\s+", " ");
    }

    /// Returns the API version and kind of a Kubernetes object, such as `apps/v1 Deployment`; otherwise null.
    public @Nullable String kind() {
        if (tree instanceof JsonObject object && isText(object.get("apiVersion")) && isText(object.get("kind"))) {
            var kind = object.get("apiVersion").getAsString() + " "
                    + object.get("kind").getAsString();
            return kind.length() > 200 ? null : ByteText.ofValue(kind.getBytes(UTF_8));
        }
        return null;
    }

    private static boolean isText(@Nullable JsonElement element) {
        return element != null && element.isJsonPrimitive();
    }

    /// Returns the formats that apply to the value, with the preferred one first.
    public List<Format> formats() {
        var formats = new ArrayList<Format>();
        if (tree != null) {
            formats.addAll(kind() == null ? List.of(Format.JSON, Format.YAML) : List.of(Format.YAML, Format.JSON));
        } else if (plain && YAML_START.matcher(new String(bytes, UTF_8)).lookingAt()) {
            formats.add(Format.YAML);
        }
        formats.addAll(plain ? List.of(Format.TEXT, Format.HEX) : List.of(Format.HEX, Format.TEXT));
        return formats;
    }

    /// Renders the value in the `requestedFormat` format if that applies, or else in the preferred one.
    public Rendering render(@Nullable Format requestedFormat, int maxChars) {
        var formats = formats();
        var format =
                requestedFormat != null && formats.contains(requestedFormat) ? requestedFormat : formats.getFirst();
        String text;
        if (format == Format.HEX) {
            text = ByteText.hexDump(bytes, maxChars);
        } else if (format == Format.TEXT || tree == null) {
            text = ByteText.ofValue(bytes);
        } else {
            var printed = format == Format.JSON ? JsonTrees.json(tree, maxChars) : yaml(tree, maxChars);
            text = ByteText.ofValue(printed.getBytes(UTF_8));
        }
        if (text.length() <= maxChars) {
            return new Rendering(format, text, false);
        }
        int end = Character.isLowSurrogate(text.charAt(maxChars)) ? maxChars - 1 : maxChars;
        return new Rendering(format, text.substring(0, end), true);
    }

    /// Prints YAML. Like kubectl, it omits a Kubernetes object's `managedFields`, which are often longer than the rest.
    private String yaml(JsonElement root, int maxChars) {
        if (kind() == null
                || !(root.deepCopy() instanceof JsonObject object)
                || !(object.get("metadata") instanceof JsonObject metadata)
                || metadata.remove("managedFields") == null) {
            return JsonTrees.yaml(root, maxChars);
        }
        return JsonTrees.yaml(object, maxChars) + "# metadata.managedFields is shown in the JSON format\n";
    }
}
