package dev.cetera.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.client.Key;
import dev.cetera.client.Value;
import dev.cetera.console.service.ConsoleException;
import dev.cetera.console.service.ConsoleException.Reason;
import dev.cetera.console.service.ExportFile;
import dev.cetera.console.service.Values.Secrets;
import dev.cetera.console.value.ByteText;
import dev.cetera.console.value.DecodedValue.Format;
import dev.cetera.console.value.JsonLayout;
import dev.cetera.console.value.Syntax;
import java.net.URLDecoder;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The URL-encoded parameters of a request, from its query or its body. A malformed parameter fails the request with
/// `BAD_REQUEST`. Immutable.
final class Parameters {
    private static final int MAX_PARAMETERS = 16;

    private final Map<String, String> values = new HashMap<>();

    private final byte[] upload;

    Parameters(@Nullable String encoded) {
        this(encoded, new byte[0]);
    }

    /// Creates the parameters of a request whose body is a file.
    Parameters(@Nullable String encoded, byte[] upload) {
        this.upload = upload;
        for (var pair : encoded == null ? new String[0] : encoded.split("&", MAX_PARAMETERS)) {
            var parts = pair.split("=", 2);
            try {
                values.put(parts[0], parts.length == 1 ? "" : URLDecoder.decode(parts[1], UTF_8));
            } catch (IllegalArgumentException e) {
                throw new ConsoleException(Reason.BAD_REQUEST, "the parameters are not URL-encoded");
            }
        }
    }

    /// Returns a parameter, or the empty string if it is missing.
    String text(String name) {
        return values.getOrDefault(name, "");
    }

    boolean has(String name) {
        return values.containsKey(name);
    }

    boolean isTrue(String name) {
        return text(name).equals("true");
    }

    Key key(String name) {
        return ByteText.parseKey(text(name));
    }

    /// Returns a non-negative number, or 0 if the parameter is missing.
    long number(String name) {
        return text(name).isEmpty() ? 0 : requiredNumber(name);
    }

    long requiredNumber(String name) {
        if (!text(name).matches("\\d{1,18}")) {
            throw invalid(name, "a number that is not negative");
        }
        return Long.parseLong(text(name));
    }

    long memberId() {
        return parse("member", "a hexadecimal member ID", text -> Long.parseUnsignedLong(text, 16));
    }

    long leaseId() {
        return parse("lease", "a hexadecimal lease ID", text -> Long.parseUnsignedLong(text, 16));
    }

    /// Returns the uploaded file, moved to the parameter `prefix` if that is present.
    ExportFile file() {
        var file = ExportFile.parse(upload);
        return has("prefix") ? file.movedTo(key("prefix")) : file;
    }

    <E extends Enum<E>> E choice(String name, Class<E> type) {
        return parse(name, "a known name", text -> Enum.valueOf(type, text));
    }

    @Nullable
    Format format() {
        return text("format").isEmpty() ? null : choice("format", Format.class);
    }

    Secrets secrets() {
        return isTrue("reveal") ? Secrets.REVEALED : Secrets.HIDDEN;
    }

    /// Returns the parameter `value`, which is text unless the format is `HEX`. With `check`, text must be valid in the
    /// given `syntax`, or else in the one that it suggests. With `compact`, JSON loses its indentation.
    Value value() {
        if (!has("value")) {
            throw invalid("value", "present");
        }
        if (format() != Format.HEX) {
            if (isTrue("check")) {
                checkSyntax();
            }
            return Value.of(isTrue("compact") ? JsonLayout.compact(text("value")) : text("value"));
        }
        return parse(
                "value",
                "pairs of hexadecimal digits",
                text -> Value.of(HexFormat.of().parseHex(text.replaceAll("\\s", ""))));
    }

    private void checkSyntax() {
        var syntax = has("syntax") ? choice("syntax", Syntax.class) : Syntax.guess(text("key"), text("value"));
        var error = syntax == null ? null : syntax.findError(text("value"));
        if (error != null) {
            throw new ConsoleException(Reason.INVALID_SYNTAX, "the value is not valid " + syntax + ": " + error);
        }
    }

    private <T> T parse(String name, String expected, Function<String, T> parser) {
        try {
            return parser.apply(text(name));
        } catch (IllegalArgumentException e) {
            throw invalid(name, expected);
        }
    }

    private static ConsoleException invalid(String name, String expected) {
        return new ConsoleException(Reason.BAD_REQUEST, "the " + name + " must be " + expected);
    }
}
