package dev.cetera.golang;

/// White space as Go defines it. Unlike Java's, it includes the no-break spaces, and not U+001C to U+001F. Stateless.
public final class GoSpace {
    private GoSpace() {}

    /// As `unicode.IsSpace`.
    public static boolean isSpace(int c) {
        return (c >= '\t' && c <= '\r') || c == 0x85 || Character.isSpaceChar(c);
    }

    /// Returns the index of the first character at or after `from` that is no white space, or the text's length.
    public static int skip(String text, int from) {
        int position = from;
        while (position < text.length() && isSpace(text.charAt(position))) {
            position++;
        }
        return position;
    }

    /// As `strings.TrimSpace`.
    public static String trim(String text) {
        int start = skip(text, 0);
        int end = text.length();
        while (end > start && isSpace(text.charAt(end - 1))) {
            end--;
        }
        return text.substring(start, end);
    }
}
