package dev.cetera.golang;

import java.util.Arrays;

/// Decodes Base64 as Go's `base64.StdEncoding` does: the standard alphabet, padded, with line breaks allowed anywhere.
/// Errors name the offset of the invalid byte. Stateless.
public final class GoBase64 {
    private static final byte[] VALUES = new byte[128];

    static {
        Arrays.fill(VALUES, (byte) -1);
        var alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
        for (int i = 0; i < alphabet.length(); i++) {
            VALUES[alphabet.charAt(i)] = (byte) i;
        }
    }

    private GoBase64() {}

    public static byte[] decode(String text) {
        var out = new byte[text.length() / 4 * 3 + 3];
        int length = 0;
        int bits = 0;
        int digits = 0;
        for (int offset = 0; offset < text.length(); offset++) {
            char c = text.charAt(offset);
            int value = c < 128 ? VALUES[c] : -1;
            if (value >= 0) {
                bits = bits << 6 | value;
                if (++digits == 4) {
                    out[length++] = (byte) (bits >> 16);
                    out[length++] = (byte) (bits >> 8);
                    out[length++] = (byte) bits;
                    digits = 0;
                }
            } else if (c == '=') {
                checkPadding(text, offset, digits);
                bits <<= 6 * (4 - digits);
                out[length++] = (byte) (bits >> 16);
                if (digits == 3) {
                    out[length++] = (byte) (bits >> 8);
                }
                return Arrays.copyOf(out, length);
            } else if (c != '\n' && c != '\r') {
                throw illegalDataError(offset);
            }
        }
        if (digits != 0) {
            throw illegalDataError(text.length() - digits);
        }
        return Arrays.copyOf(out, length);
    }

    /// Validates the padding and the text that follows it.
    private static void checkPadding(String text, int paddingOffset, int digits) {
        if (digits < 2) {
            throw illegalDataError(paddingOffset);
        }
        int offset = skipLineBreaks(text, paddingOffset + 1);
        if (digits == 2) {
            if (offset == text.length()) {
                throw illegalDataError(offset);
            }
            if (text.charAt(offset) != '=') {
                throw illegalDataError(offset - 1);
            }
            offset = skipLineBreaks(text, offset + 1);
        }
        if (offset < text.length()) {
            throw illegalDataError(offset);
        }
    }

    private static int skipLineBreaks(String text, int from) {
        int offset = from;
        while (offset < text.length() && (text.charAt(offset) == '\n' || text.charAt(offset) == '\r')) {
            offset++;
        }
        return offset;
    }

    private static IllegalArgumentException illegalDataError(int offset) {
        return new IllegalArgumentException("illegal base64 data at input byte " + offset);
    }
}
