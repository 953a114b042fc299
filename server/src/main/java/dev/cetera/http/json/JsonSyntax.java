package dev.cetera.http.json;

import dev.cetera.golang.GoStrconv;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/// Validates JSON syntax and reports errors with the messages of Go's parser, which etcd's clients receive. Nesting
/// costs one bit per level and uses no recursion. Confined to one thread.
public final class JsonSyntax {
    /// The maximum nesting depth, as in Go's parser.
    private static final int MAX_DEPTH = 10_000;

    private final byte[] text;
    private final int end;
    private final String eofMessage;
    private final BitSet isObjectAtDepth = new BitSet();
    private int depth;
    private int position;

    private JsonSyntax(byte[] text, int start, int end, String eofMessage) {
        this.text = text;
        this.position = start;
        this.end = end;
        this.eofMessage = eofMessage;
    }

    /// Returns Go's error for a text that is not exactly one JSON value, and null for one that is.
    public static @Nullable String error(byte[] text) {
        try {
            var syntax = new JsonSyntax(text, 0, text.length, "unexpected end of JSON input");
            syntax.scanValue();
            int trailingOffset = skipWhitespace(text, syntax.position, text.length);
            if (trailingOffset < text.length) {
                throw invalidCharacter(text[trailingOffset], "after top-level value");
            }
            return null;
        } catch (MalformedRequestException e) {
            return e.getMessage();
        }
    }

    /// Validates one value, after any leading whitespace.
    ///
    /// @param eofMessage the error message for input that ends within the value
    /// @return the offset after the value
    static int validateValue(byte[] text, int start, int end, String eofMessage) throws MalformedRequestException {
        var syntax = new JsonSyntax(text, start, end, eofMessage);
        syntax.scanValue();
        return syntax.position;
    }

    /// Returns the offset of the next non-whitespace byte.
    static int skipWhitespace(byte[] text, int start, int end) {
        int position = start;
        while (position < end && isWhitespace(text[position])) {
            position++;
        }
        return position;
    }

    static boolean isWhitespace(byte c) {
        return c == ' ' || c == '\n' || c == '\r' || c == '\t';
    }

    private void scanValue() throws MalformedRequestException {
        do {
            beginValue();
        } while (depth > 0 && advanceToNextValue());
    }

    /// Consumes a scalar or an empty container, first entering any non-empty containers that start here.
    private void beginValue() throws MalformedRequestException {
        while (true) {
            switch (next()) {
                case '{' -> {
                    push(true);
                    if (peek() != '}') {
                        scanName();
                        continue;
                    }
                    pop();
                }
                case '[' -> {
                    push(false);
                    if (peek() != ']') {
                        continue;
                    }
                    pop();
                }
                case '"' -> scanString();
                case 't' -> scanLiteral("true");
                case 'f' -> scanLiteral("false");
                case 'n' -> scanLiteral("null");
                case '-' -> {
                    position++;
                    scanNumber();
                }
                case '0', '1', '2', '3', '4', '5', '6', '7', '8', '9' -> scanNumber();
                default -> throw invalidCharacter("looking for beginning of value");
            }
            return;
        }
    }

    /// Consumes the closing brackets after a nested value, and returns whether another value follows.
    private boolean advanceToNextValue() throws MalformedRequestException {
        while (depth > 0) {
            byte c = next();
            boolean isObject = isObjectAtDepth.get(depth - 1);
            if (c == ',') {
                position++;
                if (isObject) {
                    scanName();
                }
                return true;
            }
            if (c != (isObject ? '}' : ']')) {
                throw invalidCharacter(isObject ? "after object key:value pair" : "after array element");
            }
            pop();
        }
        return false;
    }

    private void push(boolean isObject) throws MalformedRequestException {
        if (depth == MAX_DEPTH) {
            throw new MalformedRequestException("exceeded max depth");
        }
        isObjectAtDepth.set(depth++, isObject);
        position++;
    }

    private void pop() {
        depth--;
        position++;
    }

    private void scanName() throws MalformedRequestException {
        if (next() != '"') {
            throw invalidCharacter("looking for beginning of object key string");
        }
        scanString();
        if (next() != ':') {
            throw invalidCharacter("after object key");
        }
        position++;
    }

    private void scanString() throws MalformedRequestException {
        position++;
        while (true) {
            byte c = current();
            if (c == '"') {
                position++;
                return;
            }
            if (c == '\\') {
                position++;
                scanEscape();
            } else if (c >= 0 && c < ' ') {
                throw invalidCharacter("in string literal");
            } else {
                position++;
            }
        }
    }

    private void scanEscape() throws MalformedRequestException {
        byte c = current();
        if ("bfnrt\\/\"u".indexOf(c) < 0) {
            throw invalidCharacter("in string escape code");
        }
        position++;
        for (int i = 0; c == 'u' && i < 4; i++) {
            if (Character.digit(current(), 16) < 0) {
                throw invalidCharacter("in \\u hexadecimal character escape");
            }
            position++;
        }
    }

    private void scanLiteral(String word) throws MalformedRequestException {
        for (int i = 0; i < word.length(); i++) {
            if (current() != word.charAt(i)) {
                throw invalidCharacter("in literal " + word + " (expecting '" + word.charAt(i) + "')");
            }
            position++;
        }
    }

    private void scanNumber() throws MalformedRequestException {
        if (current() == '0') {
            position++;
        } else {
            scanDigits("in numeric literal");
        }
        if (position < end && text[position] == '.') {
            position++;
            scanDigits("after decimal point in numeric literal");
        }
        if (position < end && (text[position] == 'e' || text[position] == 'E')) {
            position++;
            if (current() == '+' || current() == '-') {
                position++;
            }
            scanDigits("in exponent of numeric literal");
        }
    }

    private void scanDigits(String context) throws MalformedRequestException {
        if (!isDigit(current())) {
            throw invalidCharacter(context);
        }
        while (position < end && isDigit(text[position])) {
            position++;
        }
    }

    private static boolean isDigit(byte c) {
        return c >= '0' && c <= '9';
    }

    /// Skips whitespace and returns the next byte.
    private byte next() throws MalformedRequestException {
        position = skipWhitespace(text, position, end);
        return current();
    }

    /// Skips whitespace and returns the next byte, or -1 at the end of the input.
    private int peek() {
        position = skipWhitespace(text, position, end);
        return position < end ? text[position] : -1;
    }

    private byte current() throws MalformedRequestException {
        if (position >= end) {
            throw new MalformedRequestException(eofMessage);
        }
        return text[position];
    }

    private MalformedRequestException invalidCharacter(String context) {
        return invalidCharacter(text[position], context);
    }

    static MalformedRequestException invalidCharacter(byte c, String context) {
        return new MalformedRequestException("invalid character " + quoteChar(c) + " " + context);
    }

    private static String quoteChar(byte c) {
        return switch (c) {
            case '\'' -> "'\\''";
            case '"' -> "'\"'";
            default -> {
                var quoted = GoStrconv.quote(Character.toString(c & 0xff));
                yield "'" + quoted.substring(1, quoted.length() - 1) + "'";
            }
        };
    }

    static String utf8(byte[] text, int start, int end) {
        return new String(text, start, end - start, StandardCharsets.UTF_8);
    }
}
