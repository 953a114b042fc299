package dev.cetera.golang;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.HexFormat;

/// Quotes bytes as Go's `strconv.Quote` does, from bytes to UTF-8, in bounded memory. Stateless.
public final class GoQuoter {
    /// The most input that is quoted between two writes.
    private static final int PART_BYTES = 1 << 13;

    /// No character grows more: one byte becomes four, and four become ten.
    private static final int MAX_GROWTH = 4;

    private static final int MAX_RUNE_BYTES = 4;

    /// For each byte that is no part of a longer character: its text of up to four bytes, and their number above them.
    /// A table needs no branch, which binary values would make unpredictable.
    private static final long[] SINGLE_BYTES = new long[256];

    /// For each byte: the length of the character that it may begin, if that has several bytes; otherwise 0.
    private static final byte[] RUNE_LENGTHS = new byte[256];

    static {
        for (int b = 0; b < SINGLE_BYTES.length; b++) {
            int named = "\"\\\007\b\f\n\r\t\013".indexOf(b);
            String text;
            if (named >= 0) {
                text = "\\" + "\"\\abfnrtv".charAt(named);
            } else {
                text = b >= ' ' && b <= '~'
                        ? Character.toString(b)
                        : "\\x" + HexFormat.of().toHexDigits((byte) b);
            }
            SINGLE_BYTES[b] = (long) text.length() << Integer.SIZE;
            for (int i = 0; i < text.length(); i++) {
                SINGLE_BYTES[b] |= (long) text.charAt(i) << (Byte.SIZE * i);
            }
            RUNE_LENGTHS[b] = (byte) (b < 0xc2 || b > 0xf4 ? 0 : b < 0xe0 ? 2 : b < 0xf0 ? 3 : 4);
        }
    }

    private GoQuoter() {}

    static String quote(ByteString bytes) {
        try (var out = ByteString.newOutput()) {
            write(bytes, out);
            return out.toByteString().toString(UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e); // memory does not fail
        }
    }

    /// Writes the bytes in quotes. Those that are not valid UTF-8 become `\x` escapes.
    public static void write(ByteString bytes, OutputStream out) throws IOException {
        int size = bytes.size();
        var part = new byte[Math.min(size, PART_BYTES) + MAX_RUNE_BYTES];
        var text = new byte[MAX_GROWTH * part.length + 2];
        int length = 0;
        text[length++] = '"';
        for (int start = 0; start < size; ) {
            // The part is followed by what completes its last character, or else by a byte that cannot.
            int copied = Math.min(size - start, part.length - 1);
            bytes.substring(start, start + copied).copyTo(part, 0);
            part[copied] = 0;
            long ends = quotePart(part, Math.min(copied, PART_BYTES), text, length);
            start += (int) (ends >>> Integer.SIZE);
            length = (int) ends;
            if (start < size) {
                out.write(text, 0, length);
                length = 0;
            }
        }
        text[length++] = '"';
        out.write(text, 0, length);
    }

    /// Quotes the characters that begin before `end`.
    ///
    /// @return the end of what was read in the upper half, and that of the text in the lower
    private static long quotePart(byte[] part, int end, byte[] text, int textStart) {
        long ends = quoteSingleBytes(part, 0, end, text, textStart);
        while ((int) (ends >>> Integer.SIZE) < end) {
            int offset = (int) (ends >>> Integer.SIZE);
            int length = (int) ends;
            int runeLength = RUNE_LENGTHS[part[offset] & 0xff];
            int rune = decode(part, offset, runeLength);
            if (rune < 0) {
                length = append(SINGLE_BYTES[part[offset++] & 0xff], text, length);
            } else if (isPrintable(rune)) {
                for (int runeEnd = offset + runeLength; offset < runeEnd; ) {
                    text[length++] = part[offset++];
                }
            } else {
                int digits = rune < 0x10000 ? 4 : 8;
                text[length++] = '\\';
                text[length++] = (byte) (digits == 4 ? 'u' : 'U');
                while (digits-- > 0) {
                    text[length++] = (byte) Character.forDigit(rune >> (4 * digits) & 15, 16);
                }
                offset += runeLength;
            }
            ends = quoteSingleBytes(part, offset, end, text, length);
        }
        return ends;
    }

    /// Like [#quotePart], up to the first byte that may begin a longer character. This loop has no call, which would
    /// keep C1 from holding its variables in registers.
    private static long quoteSingleBytes(byte[] part, int start, int end, byte[] text, int textStart) {
        int length = textStart;
        int offset = start;
        for (; offset < end; offset++) {
            int first = part[offset] & 0xff;
            // All bits are set if the next byte is a continuation byte, from 0x80 to 0xbf.
            int continues = (part[offset + 1] + 0x40) >> (Integer.SIZE - 1);
            if ((RUNE_LENGTHS[first] & continues) != 0) {
                break;
            }
            long single = SINGLE_BYTES[first];
            text[length] = (byte) single;
            text[length + 1] = (byte) (single >> 8);
            text[length + 2] = (byte) (single >> 16);
            text[length + 3] = (byte) (single >> 24);
            length += (int) (single >> Integer.SIZE);
        }
        return (long) offset << Integer.SIZE | length;
    }

    private static int append(long single, byte[] text, int length) {
        int count = (int) (single >> Integer.SIZE);
        for (int i = 0; i < count; i++) {
            text[length + i] = (byte) (single >> (Byte.SIZE * i));
        }
        return length + count;
    }

    /// Returns the character of several bytes at `offset`, or -1 if they are not valid UTF-8.
    private static int decode(byte[] part, int offset, int length) {
        int rune = part[offset] & (0x7f >> length);
        for (int i = 1; i < length; i++) {
            if ((part[offset + i] & 0xc0) != 0x80) {
                return -1;
            }
            rune = rune << 6 | (part[offset + i] & 0x3f);
        }
        boolean isShortest = rune >= (length == 2 ? 0x80 : length == 3 ? 0x800 : 0x10000);
        boolean isSurrogate = rune >= Character.MIN_SURROGATE && rune <= Character.MAX_SURROGATE;
        return isShortest && !isSurrogate && rune <= Character.MAX_CODE_POINT ? rune : -1;
    }

    private static boolean isPrintable(int rune) {
        return switch (Character.getType(rune)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.PRIVATE_USE,
                    Character.UNASSIGNED,
                    Character.SPACE_SEPARATOR,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR -> false;
            default -> true;
        };
    }
}
