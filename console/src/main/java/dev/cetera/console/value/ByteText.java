package dev.cetera.console.value;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.client.Key;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.HexFormat;

/// Writes bytes as visible text: UTF-8, with `\xNN` for each byte of a malformed sequence or of an invisible character.
/// Stateless.
public final class ByteText {
    private static final HexFormat HEX = HexFormat.of();
    private static final HexFormat ESCAPES = HEX.withPrefix("\\x");
    private static final int HEX_ROW_BYTES = 16;

    private ByteText() {}

    /// Returns the text of a key, in which a backslash is doubled so that [#parseKey] restores every key.
    public static String of(Key key) {
        return escape(key.bytes(), true);
    }

    /// Returns the text of a value, for display only. Line feeds, tabs and backslashes are kept.
    public static String ofValue(byte[] value) {
        return escape(value, false);
    }

    /// Returns whether [#ofValue] has nothing to escape, so that a text field preserves the value.
    public static boolean isPlain(byte[] value) {
        boolean isAscii = true;
        for (byte b : value) {
            if (b < 0) {
                isAscii = false;
            } else if ((b < ' ' || b == 0x7f) && !isAllowedInValue(b)) {
                return false;
            }
        }
        return isAscii || ofValue(value).getBytes(UTF_8).length == value.length;
    }

    /// Parses a key, as the inverse of [#of]. A backslash that does not start an escape is taken literally.
    public static Key parseKey(String text) {
        var in = text.getBytes(UTF_8);
        var out = new ByteArrayOutputStream();
        int i = 0;
        while (i < in.length) {
            if (in[i] == '\\' && i + 1 < in.length && in[i + 1] == '\\') {
                out.write('\\');
                i += 2;
            } else if (isByteEscape(in, i)) {
                out.write(HexFormat.fromHexDigit(in[i + 2]) << 4 | HexFormat.fromHexDigit(in[i + 3]));
                i += 4;
            } else {
                out.write(in[i++]);
            }
        }
        return Key.of(out.toByteArray());
    }

    private static boolean isByteEscape(byte[] in, int offset) {
        return offset + 3 < in.length
                && in[offset] == '\\'
                && in[offset + 1] == 'x'
                && HexFormat.isHexDigit(in[offset + 2])
                && HexFormat.isHexDigit(in[offset + 3]);
    }

    /// Returns rows of offset, bytes and ASCII, and stops after the row that exceeds `maxChars`.
    static String hexDump(byte[] value, int maxChars) {
        var spacedHex = HexFormat.ofDelimiter(" ");
        var out = new StringBuilder();
        for (int row = 0; row < value.length && out.length() <= maxChars; row += HEX_ROW_BYTES) {
            int end = Math.min(row + HEX_ROW_BYTES, value.length);
            out.append(HEX.toHexDigits(row)).append("  ").append(spacedHex.formatHex(value, row, end));
            out.repeat(' ', 3 * (row + HEX_ROW_BYTES - end) + 2);
            for (int i = row; i < end; i++) {
                out.append(value[i] >= ' ' && value[i] <= '~' ? (char) value[i] : '.');
            }
            out.append('\n');
        }
        return out.toString();
    }

    private static String escape(byte[] bytes, boolean isKey) {
        var decoder = UTF_8.newDecoder();
        var in = ByteBuffer.wrap(bytes);
        var decoded = CharBuffer.allocate(bytes.length);
        var out = new StringBuilder(bytes.length);
        while (in.hasRemaining()) {
            var result = decoder.decode(in, decoded.clear(), true);
            decoded.flip().codePoints().forEach(c -> append(out, c, isKey));
            if (result.isError()) {
                out.append(ESCAPES.formatHex(bytes, in.position(), in.position() + result.length()));
                in.position(in.position() + result.length());
            }
        }
        return out.toString();
    }

    private static void append(StringBuilder out, int c, boolean isKey) {
        if (isKey && c == '\\') {
            out.append("\\\\");
        } else if (isInvisible(c) && (isKey || !isAllowedInValue(c))) {
            out.append(ESCAPES.formatHex(Character.toString(c).getBytes(UTF_8)));
        } else {
            out.appendCodePoint(c);
        }
    }

    /// Returns whether a code point is a control, format or separator character. This includes bidirectional overrides.
    private static boolean isInvisible(int c) {
        int type = Character.getType(c);
        return type == Character.CONTROL
                || type == Character.FORMAT
                || type == Character.LINE_SEPARATOR
                || type == Character.PARAGRAPH_SEPARATOR;
    }

    /// Returns whether a code point is a line feed, a tab, or one of the joiners that emoji and several scripts need.
    private static boolean isAllowedInValue(int c) {
        return c == '\n' || c == '\t' || c == 0x200c || c == 0x200d;
    }
}
