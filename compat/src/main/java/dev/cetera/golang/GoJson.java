package dev.cetera.golang;

import java.util.HexFormat;

/// Writes JSON strings byte for byte as Go's `encoding/json` does, so that stored data and responses match etcd's.
///
/// Besides the mandatory escapes, `<`, `>`, `&`, U+2028 and U+2029 are escaped. A lone surrogate, which has no UTF-8
/// form, becomes the replacement character. Stateless.
public final class GoJson {
    /// The ASCII characters that stand for themselves. Most text has no others.
    private static final boolean[] IS_PLAIN = new boolean[0x80];

    static {
        for (char c = 0; c < IS_PLAIN.length; c++) {
            IS_PLAIN[c] = !mustEscape(c);
        }
    }

    private GoJson() {}

    /// Returns the text as a quoted JSON string.
    public static String quote(String text) {
        return quote(new StringBuilder(text.length() + 2), text).toString();
    }

    /// Appends the text as a quoted JSON string.
    public static StringBuilder quote(StringBuilder out, String text) {
        return escape(out.append('"'), text).append('"');
    }

    /// Returns an upper bound of the bytes that [#escape(StringBuilder, String)] yields in UTF-8.
    public static long escapedLength(String text) {
        long length = text.length();
        for (int i = skipPlain(text, 0); i < text.length(); i = skipPlain(text, i + 1)) {
            char c = text.charAt(i);
            length += (c == '"' || c == '\\' || c == '\n' ? 2 : mustEscape(c) ? 6 : 3) - 1;
        }
        return length;
    }

    /// Returns the first index from `start` on that is not plain ASCII, or the length of the text.
    private static int skipPlain(String text, int start) {
        int length = text.length();
        for (int i = start; i < length; i++) {
            char c = text.charAt(i);
            if (c >= 0x80 || !IS_PLAIN[c & 0x7f]) {
                return i;
            }
        }
        return length;
    }

    /// Appends the escaped text without quotes.
    public static StringBuilder escape(StringBuilder out, String text) {
        int unescapedStart = 0;
        for (int i = skipPlain(text, 0); i < text.length(); i = skipPlain(text, i + 1)) {
            char c = text.charAt(i);
            if (Character.isHighSurrogate(c) && i + 1 < text.length() && Character.isLowSurrogate(text.charAt(i + 1))) {
                i++;
            } else if (mustEscape(c)) {
                out.append(text, unescapedStart, i);
                escape(out, c);
                unescapedStart = i + 1;
            }
        }
        return out.append(text.substring(unescapedStart)); // unlike a range, a whole string is copied in bulk
    }

    private static boolean mustEscape(char c) {
        return switch (c) {
            case '"', '\\', '<', '>', '&', '\u2028', '\u2029' -> true;
            default -> c < ' ' || Character.isSurrogate(c);
        };
    }

    private static void escape(StringBuilder out, char c) {
        switch (c) {
            case '"', '\\' -> out.append('\\').append(c);
            case '\n' -> out.append("\\n");
            case '\r' -> out.append("\\r");
            case '\t' -> out.append("\\t");
            default -> out.append("\\u").append(HexFormat.of().toHexDigits(Character.isSurrogate(c) ? '\ufffd' : c));
        }
    }

    /// Appends an array of strings.
    public static StringBuilder quoteAll(StringBuilder out, Iterable<String> texts) {
        out.append('[');
        var separator = "";
        for (var text : texts) {
            quote(out.append(separator), text);
            separator = ",";
        }
        return out.append(']');
    }
}
