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
    private final BitSet objects = new BitSet();
    private int depth;
    private int at;

    private JsonSyntax(byte[] text, int from, int end, String eofMessage) {
        this.text = text;
        this.at = from;
        this.end = end;
        this.eofMessage = eofMessage;
    }

    /// Returns Go's error for a text that is not exactly one JSON value, and null for one that is.
    public static @Nullable String error(byte[] text) {
        try {
            var syntax = new JsonSyntax(text, 0, text.length, "unexpected end of JSON input");
            syntax.value();
            int rest = afterBlanks(text, syntax.at, text.length);
            if (rest < text.length) {
                throw wrong(text[rest], "after top-level value");
            }
            return null;
        } catch (MalformedRequestException malformed) {
            return malformed.getMessage();
        }
    }

    /// Validates one value, after any leading whitespace.
    ///
    /// @param eofMessage the error message for input that ends within the value
    /// @return the offset after the value
    static int pass(byte[] text, int from, int end, String eofMessage) throws MalformedRequestException {
        var syntax = new JsonSyntax(text, from, end, eofMessage);
        syntax.value();
        return syntax.at;
    }

    /// Returns the offset of the next non-whitespace byte.
    static int afterBlanks(byte[] text, int from, int end) {
        int at = from;
        while (at < end && isBlank(text[at])) {
            at++;
        }
        return at;
    }

    static boolean isBlank(byte c) {
        return c == ' ' || c == '\n' || c == '\r' || c == '\t';
    }

    private void value() throws MalformedRequestException {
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
                        name();
                        continue;
                    }
                    close();
                }
                case '[' -> {
                    push(false);
                    if (peek() != ']') {
                        continue;
                    }
                    close();
                }
                case '"' -> string();
                case 't' -> literal("true");
                case 'f' -> literal("false");
                case 'n' -> literal("null");
                case '-' -> {
                    at++;
                    number();
                }
                case '0', '1', '2', '3', '4', '5', '6', '7', '8', '9' -> number();
                default -> throw wrong("looking for beginning of value");
            }
            return;
        }
    }

    /// Consumes the closing brackets after a nested value, and returns whether another value follows.
    private boolean advanceToNextValue() throws MalformedRequestException {
        while (depth > 0) {
            byte c = next();
            boolean object = objects.get(depth - 1);
            if (c == ',') {
                at++;
                if (object) {
                    name();
                }
                return true;
            }
            if (c != (object ? '}' : ']')) {
                throw wrong(object ? "after object key:value pair" : "after array element");
            }
            close();
        }
        return false;
    }

    private void push(boolean object) throws MalformedRequestException {
        if (depth == MAX_DEPTH) {
            throw new MalformedRequestException("exceeded max depth");
        }
        objects.set(depth++, object);
        at++;
    }

    private void close() {
        depth--;
        at++;
    }

    private void name() throws MalformedRequestException {
        if (next() != '"') {
            throw wrong("looking for beginning of object key string");
        }
        string();
        if (next() != ':') {
            throw wrong("after object key");
        }
        at++;
    }

    private void string() throws MalformedRequestException {
        at++;
        while (true) {
            byte c = current();
            if (c == '"') {
                at++;
                return;
            }
            if (c == '\\') {
                at++;
                escape();
            } else if (c >= 0 && c < ' ') {
                throw wrong("in string literal");
            } else {
                at++;
            }
        }
    }

    private void escape() throws MalformedRequestException {
        byte c = current();
        if ("bfnrt\\/\"u".indexOf(c) < 0) {
            throw wrong("in string escape code");
        }
        at++;
        for (int i = 0; c == 'u' && i < 4; i++) {
            if (Character.digit(current(), 16) < 0) {
                throw wrong("in \\u hexadecimal character escape");
            }
            at++;
        }
    }

    private void literal(String word) throws MalformedRequestException {
        for (int i = 0; i < word.length(); i++) {
            if (current() != word.charAt(i)) {
                throw wrong("in literal " + word + " (expecting '" + word.charAt(i) + "')");
            }
            at++;
        }
    }

    private void number() throws MalformedRequestException {
        if (current() == '0') {
            at++;
        } else {
            digits("in numeric literal");
        }
        if (at < end && text[at] == '.') {
            at++;
            digits("after decimal point in numeric literal");
        }
        if (at < end && (text[at] == 'e' || text[at] == 'E')) {
            at++;
            if (current() == '+' || current() == '-') {
                at++;
            }
            digits("in exponent of numeric literal");
        }
    }

    private void digits(String where) throws MalformedRequestException {
        if (!isDigit(current())) {
            throw wrong(where);
        }
        while (at < end && isDigit(text[at])) {
            at++;
        }
    }

    private static boolean isDigit(byte c) {
        return c >= '0' && c <= '9';
    }

    /// Skips whitespace and returns the next byte.
    private byte next() throws MalformedRequestException {
        at = afterBlanks(text, at, end);
        return current();
    }

    /// Skips whitespace and returns the next byte, or -1 at the end of the input.
    private int peek() {
        at = afterBlanks(text, at, end);
        return at < end ? text[at] : -1;
    }

    private byte current() throws MalformedRequestException {
        if (at >= end) {
            throw new MalformedRequestException(eofMessage);
        }
        return text[at];
    }

    private MalformedRequestException wrong(String where) {
        return wrong(text[at], where);
    }

    static MalformedRequestException wrong(byte c, String where) {
        return new MalformedRequestException("invalid character " + quoted(c) + " " + where);
    }

    private static String quoted(byte c) {
        return switch (c) {
            case '\'' -> "'\\''";
            case '"' -> "'\"'";
            default -> {
                var quoted = GoStrconv.quote(Character.toString(c & 0xff));
                yield "'" + quoted.substring(1, quoted.length() - 1) + "'";
            }
        };
    }

    static String utf8(byte[] text, int from, int end) {
        return new String(text, from, end - from, StandardCharsets.UTF_8);
    }
}
