package dev.cetera.golang;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/// Parses booleans and integers and quotes strings as Go's `strconv` package does. Stateless.
public final class GoStrconv {
    private GoStrconv() {}

    /// A well-formed number that does not fit its type: Go's `ErrRange`.
    public static final class RangeException extends IllegalArgumentException {
        private static final long serialVersionUID = 1;

        private RangeException(String function, String text) {
            super(message(function, text, "value out of range"));
        }
    }

    /// Parses a boolean like `strconv.ParseBool`.
    public static boolean parseBool(String text) {
        return switch (text) {
            case "1", "t", "T", "true", "TRUE", "True" -> true;
            case "0", "f", "F", "false", "FALSE", "False" -> false;
            default -> throw invalidSyntax("ParseBool", text);
        };
    }

    /// Parses a 64-bit integer like `strconv.ParseInt`, without underscores.
    ///
    /// @param radix 0 selects the base by prefix: 16 (`0x`), 8 (`0`, `0o`), 2 (`0b`), otherwise 10
    public static long parseInt(String text, int radix) {
        return parseSigned(text, radix, false);
    }

    /// Parses a 64-bit integer like `strconv.ParseUint`, without underscores. The radix is as for [#parseInt].
    public static long parseUint(String text, int radix) {
        return parseMagnitude("ParseUint", text, text, radix, false);
    }

    /// Like [#parseInt] with radix 0, but also accepts single underscores after a base prefix and between digits.
    public static long parseIntLiteral(String text) {
        return parseSigned(text, 0, true);
    }

    /// The unsigned form of [#parseIntLiteral].
    public static long parseUintLiteral(String text) {
        return parseMagnitude("ParseUint", text, text, 0, true);
    }

    private static long parseSigned(String text, int radix, boolean allowUnderscores) {
        boolean negative = text.startsWith("-");
        var number = negative || text.startsWith("+") ? text.substring(1) : text;
        long magnitude = parseMagnitude("ParseInt", text, number, radix, allowUnderscores);
        if (magnitude < 0 && !(negative && magnitude == Long.MIN_VALUE)) {
            throw new RangeException("ParseInt", text);
        }
        return negative ? -magnitude : magnitude;
    }

    /// Parses `number`, which is `text` without its sign, as an unsigned 64-bit value.
    private static long parseMagnitude(
            String function, String text, String number, int radix, boolean allowUnderscores) {
        var digits = number;
        int base = radix == 0 ? 10 : radix;
        if (radix == 0 && number.length() > 1 && number.charAt(0) == '0') {
            char basePrefix = Character.toLowerCase(number.charAt(1));
            base = basePrefix == 'x' ? 16 : basePrefix == 'b' ? 2 : 8;
            digits = number.substring(basePrefix == 'x' || basePrefix == 'b' || basePrefix == 'o' ? 2 : 1);
        }
        if (allowUnderscores && !number.startsWith("_") && !number.endsWith("_") && !number.contains("__")) {
            digits = digits.replace("_", "");
        }
        if (digits.isEmpty()) {
            throw invalidSyntax(function, text);
        }
        for (int i = 0; i < digits.length(); i++) {
            if (digits.charAt(i) > 'z' || Character.digit(digits.charAt(i), base) < 0) {
                throw invalidSyntax(function, text);
            }
        }
        try {
            return Long.parseUnsignedLong(digits, base);
        } catch (NumberFormatException _) {
            throw new RangeException(function, text);
        }
    }

    private static IllegalArgumentException invalidSyntax(String function, String text) {
        return new IllegalArgumentException(message(function, text, "invalid syntax"));
    }

    private static String message(String function, String text, String reason) {
        return "strconv." + function + ": parsing " + quote(text) + ": " + reason;
    }

    /// Quotes text like `strconv.Quote` and `%q`. The text may hold raw bytes as described in [RawText].
    public static String quote(String text) {
        return quote(RawText.bytes(text));
    }

    /// Quotes bytes like `strconv.Quote` and `%q`. Bytes that are not valid UTF-8 become `\x` escapes.
    public static String quote(ByteString bytes) {
        return GoQuoter.quote(bytes);
    }

    /// Like [#quote(ByteString)], without the enclosing quotes.
    public static String escape(ByteString bytes) {
        for (int i = 0; i < bytes.size(); i++) {
            byte b = bytes.byteAt(i);
            if (b < ' ' || b > '~' || b == '"' || b == '\\') {
                var quoted = quote(bytes);
                return quoted.substring(1, quoted.length() - 1);
            }
        }
        return bytes.toString(StandardCharsets.ISO_8859_1);
    }

    /// Escapes every byte: `\x66\x6f`.
    public static String hex(ByteString bytes) {
        return HexFormat.of().withPrefix("\\x").formatHex(bytes.toByteArray());
    }
}
