package dev.cetera.console.value;

import org.jspecify.annotations.Nullable;

/// Changes the white space between the tokens of valid JSON, and nothing else. A round trip through a JSON tree would
/// also rewrite escapes and drop repeated names. White space at the end of the text is kept. Stateless.
public final class JsonLayout {
    private static final int MAX_INDENTED_CHARS = 2 << 20;

    private JsonLayout() {}

    /// Returns `text` indented, or null if it is not one line of JSON or would be too large for an editor.
    public static @Nullable String indent(String text) {
        if (text.stripTrailing().contains("\n") || Syntax.JSON.findError(text) != null) {
            return null;
        }
        var compact = compact(text);
        var out = new StringBuilder();
        int depth = 0;
        for (int start = 0, end; start < compact.length(); start = end) {
            end = tokenEnd(compact, start);
            char c = compact.charAt(start);
            if (compact.startsWith("{}", start) || compact.startsWith("[]", start)) {
                out.append(compact, start, ++end);
            } else {
                switch (c) {
                    case '{', '[' -> out.append(c).append('\n').repeat("  ", ++depth);
                    case '}', ']' -> out.append('\n').repeat("  ", --depth).append(c);
                    case ',' -> out.append(",\n").repeat("  ", depth);
                    case ':' -> out.append(": ");
                    default -> out.append(compact, start, end);
                }
            }
            if (out.length() > MAX_INDENTED_CHARS) {
                return null;
            }
        }
        return out.toString().equals(text) ? null : out.toString();
    }

    /// Returns `text` without white space between its tokens, or unchanged if it is not valid JSON.
    public static String compact(String text) {
        if (Syntax.JSON.findError(text) != null) {
            return text;
        }
        var json = text.stripTrailing();
        var out = new StringBuilder();
        for (int start = 0, end; start < json.length(); start = end) {
            end = tokenEnd(json, start);
            if (json.charAt(start) > ' ') {
                out.append(json, start, end);
            }
        }
        return out.append(text, json.length(), text.length()).toString();
    }

    /// Returns the end of the string that starts at `start`, or else of the character there.
    private static int tokenEnd(String json, int start) {
        int end = start + 1;
        if (json.charAt(start) != '"') {
            return end;
        }
        while (json.charAt(end) != '"') {
            end += json.charAt(end) == '\\' ? 2 : 1;
        }
        return end + 1;
    }
}
