package dev.cetera.ctl.command.kv;

import com.google.protobuf.ByteString;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.golang.RawText;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// Splits an input line of an interactive command into arguments. Quoted arguments may contain spaces. Lines and
/// arguments are [RawText].
final class LineSplitter {
    /// Matches one argument, or else a quote that is not closed. The separators are those of etcdctl. The
    /// double-quoted form is possessive, because backtracking would take a stack frame per character.
    private static final Pattern WORD = Pattern.compile(
            "\"(?:[^\"\\\\]|\\\\.)*+\"|'[^']*'|[^'\" \t\n\f\r][^ \t\n\f\r]*|(?<unclosed>['\"])", Pattern.DOTALL);

    private LineSplitter() {}

    static List<String> split(String line) throws CommandException {
        var words = new ArrayList<String>();
        var matcher = WORD.matcher(line);
        while (matcher.find()) {
            var word = matcher.group();
            if (matcher.group("unclosed") != null) {
                throw invalidSyntax("the quote at column " + (line.codePointCount(0, matcher.start()) + 1)
                        + " is not closed; write a line break as \\n between double quotes");
            } else if (word.startsWith("'")) {
                words.add(word.substring(1, word.length() - 1));
            } else if (word.startsWith("\"")) {
                words.add(unquote(word, 0)
                        .map(quoted -> RawText.of(quoted.value()))
                        .orElseThrow(() ->
                                invalidSyntax("unknown escape; write a backslash as \\\\, or use single quotes")));
            } else {
                words.add(word);
            }
        }
        return words;
    }

    private static CommandException invalidSyntax(String reason) {
        return new CommandException(ExitCode.INVALID_INPUT, "invalid syntax: " + reason);
    }

    /// An unquoted value and the index after its closing quote.
    record Quoted(ByteString value, int end) {}

    /// Parses the double-quoted string that starts at `offset`. Returns empty if it is missing or malformed.
    static Optional<Quoted> unquote(String text, int offset) {
        if (offset >= text.length() || text.charAt(offset) != '"') {
            return Optional.empty();
        }
        var bytes = new ByteArrayOutputStream();
        int i = offset + 1;
        while (i < text.length()) {
            char c = text.charAt(i);
            if (c == '"') {
                return Optional.of(new Quoted(ByteString.copyFrom(bytes.toByteArray()), i + 1));
            }
            if (c == '\\') {
                int consumed = decodeEscape(text, i + 1, bytes);
                if (consumed == 0) {
                    return Optional.empty();
                }
                i += 1 + consumed;
            } else {
                int end = i + 1;
                while (end < text.length() && text.charAt(end) != '"' && text.charAt(end) != '\\') {
                    end++;
                }
                bytes.writeBytes(RawText.bytes(text.substring(i, end)).toByteArray());
                i = end;
            }
        }
        return Optional.empty();
    }

    /// Decodes one of Go's escape sequences. Returns the number of characters consumed, or 0 if the sequence is
    /// invalid.
    private static int decodeEscape(String text, int offset, ByteArrayOutputStream bytes) {
        if (offset >= text.length()) {
            return 0;
        }
        int escapeIndex = "abfnrtv\\\"".indexOf(text.charAt(offset));
        if (escapeIndex >= 0) {
            bytes.write("\u0007\b\f\n\r\t\u000b\\\"".charAt(escapeIndex));
            return 1;
        }
        return switch (text.charAt(offset)) {
            case 'x' -> decodeNumericEscape(text, offset + 1, 2, 16, bytes) ? 3 : 0;
            case 'u' -> decodeNumericEscape(text, offset + 1, 4, 16, bytes) ? 5 : 0;
            case 'U' -> decodeNumericEscape(text, offset + 1, 8, 16, bytes) ? 9 : 0;
            case '0', '1', '2', '3' -> decodeNumericEscape(text, offset, 3, 8, bytes) ? 3 : 0;
            default -> 0;
        };
    }

    private static boolean decodeNumericEscape(
            String text, int offset, int digits, int radix, ByteArrayOutputStream bytes) {
        if (offset + digits > text.length()) {
            return false;
        }
        long value = 0;
        for (int i = offset; i < offset + digits; i++) {
            char digit = text.charAt(i);
            if (!HexFormat.isHexDigit(digit) || HexFormat.fromHexDigit(digit) >= radix) {
                return false;
            }
            value = value * radix + HexFormat.fromHexDigit(digit);
        }
        if (digits < 4) {
            bytes.write((int) value);
            return true;
        }
        if (value > Character.MAX_CODE_POINT || Character.getType((int) value) == Character.SURROGATE) {
            return false;
        }
        bytes.writeBytes(Character.toString((int) value).getBytes(StandardCharsets.UTF_8));
        return true;
    }
}
