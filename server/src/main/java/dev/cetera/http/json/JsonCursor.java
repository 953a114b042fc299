package dev.cetera.http.json;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/// A cursor over text that is already known to be valid JSON. Confined to one thread.
final class JsonCursor {
    /// The kinds of JSON values, named as in Go's error messages.
    enum Kind {
        OBJECT,
        ARRAY,
        STRING,
        NUMBER,
        BOOL,
        NULL
    }

    private final byte[] text;
    private int position;

    JsonCursor(byte[] text, int start) {
        this.text = text;
        this.position = start;
    }

    /// Returns a cursor that reads on from here without moving this one.
    JsonCursor copy() {
        return new JsonCursor(text, position);
    }

    private byte peek() {
        position = JsonSyntax.skipWhitespace(text, position, text.length);
        return text[position];
    }

    /// Returns the kind of the next value.
    Kind kind() {
        return switch (peek()) {
            case '{' -> Kind.OBJECT;
            case '[' -> Kind.ARRAY;
            case '"' -> Kind.STRING;
            case 't', 'f' -> Kind.BOOL;
            case 'n' -> Kind.NULL;
            default -> Kind.NUMBER;
        };
    }

    /// Enters an object or an array.
    void enter() {
        peek();
        position++;
    }

    /// Returns whether another member or element follows. If not, exits the object or array.
    boolean hasNext() {
        byte c = peek();
        boolean isEnd = c == '}' || c == ']';
        if (isEnd || c == ',') {
            position++;
        }
        return !isEnd;
    }

    /// Reads the name of an object member and advances to its value.
    String readName() {
        var name = readString();
        peek();
        position++;
        return name;
    }

    boolean readBool() {
        boolean value = peek() == 't';
        skip();
        return value;
    }

    /// Reads a number, or the contents of a string without unescaping them.
    String readRaw() {
        int start = peek() == '"' ? position + 1 : position;
        boolean quoted = start > position;
        skip();
        return JsonSyntax.utf8(text, start, quoted ? position - 1 : position);
    }

    String readString() {
        peek();
        int start = ++position;
        while (text[position] != '"' && text[position] != '\\') {
            position++;
        }
        if (text[position] == '"') {
            return JsonSyntax.utf8(text, start, position++);
        }
        var out = new ByteArrayOutputStream(position - start + 64);
        out.write(text, start, position - start);
        for (byte c = text[position++]; c != '"'; c = text[position++]) {
            if (c == '\\') {
                out.writeBytes(readEscape().getBytes(StandardCharsets.UTF_8));
            } else {
                out.write(c);
            }
        }
        return out.toString(StandardCharsets.UTF_8);
    }

    private String readEscape() {
        byte c = text[position++];
        int escapeIndex = "bfnrt".indexOf(c);
        if (escapeIndex >= 0) {
            return "\b\f\n\r\t".substring(escapeIndex, escapeIndex + 1);
        }
        if (c != 'u') {
            return String.valueOf((char) c);
        }
        char unit = readCodeUnit();
        if (Character.isHighSurrogate(unit) && text[position] == '\\' && text[position + 1] == 'u') {
            int savedPosition = position;
            position += 2;
            char low = readCodeUnit();
            if (Character.isLowSurrogate(low)) {
                return String.valueOf(new char[] {unit, low});
            }
            position = savedPosition;
        }
        return Character.isSurrogate(unit) ? "\ufffd" : String.valueOf(unit);
    }

    private char readCodeUnit() {
        char unit = (char) Integer.parseInt(JsonSyntax.utf8(text, position, position + 4), 16);
        position += 4;
        return unit;
    }

    /// Skips the next value.
    void skip() {
        int depth = 0;
        do {
            byte c = peek();
            position++;
            switch (c) {
                case '{', '[' -> depth++;
                case '}', ']' -> depth--;
                case '"' -> skipString();
                case ',', ':' -> {}
                default -> skipLiteral();
            }
        } while (depth > 0);
    }

    private void skipString() {
        while (text[position] != '"') {
            position += text[position] == '\\' ? 2 : 1;
        }
        position++;
    }

    private void skipLiteral() {
        while (position < text.length && "+-.0123456789abcdefghijklmnopqrstuvwxyzE".indexOf(text[position]) >= 0) {
            position++;
        }
    }
}
