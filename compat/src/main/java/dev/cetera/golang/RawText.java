package dev.cetera.golang;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;

/// Carries arbitrary bytes, such as a key on the command line, in a Java string. Each byte that is not valid UTF-8
/// becomes a lone surrogate from U+DC80 to U+DCFF, which no valid text contains. Stateless.
public final class RawText {
    private static final int ESCAPE = 0xdc00;

    /// The longest UTF-8 encoding of one Java `char`.
    private static final int MAX_BYTES_PER_CHAR = 3;

    private RawText() {}

    public static String of(ByteString bytes) {
        if (bytes.isValidUtf8()) {
            return bytes.toStringUtf8();
        }
        var in = bytes.asReadOnlyByteBuffer();
        var out = CharBuffer.allocate(bytes.size());
        var decoder = StandardCharsets.UTF_8.newDecoder();
        while (decoder.decode(in, out, true).isError()) {
            out.put((char) (ESCAPE | (in.get() & 0xff)));
        }
        return out.flip().toString();
    }

    /// Converts input that was decoded as ISO 8859-1, one character per byte.
    public static String ofLatin1(String bytes) {
        return of(ByteString.copyFrom(bytes, StandardCharsets.ISO_8859_1));
    }

    /// Returns the original bytes.
    public static ByteString bytes(String text) {
        var in = CharBuffer.wrap(text);
        var out = ByteBuffer.allocate(MAX_BYTES_PER_CHAR * text.length());
        var encoder = StandardCharsets.UTF_8.newEncoder();
        while (encoder.encode(in, out, true).isError()) {
            out.put((byte) in.get());
        }
        return ByteString.copyFrom(out.flip());
    }

    /// Returns whether the original bytes are valid UTF-8.
    public static boolean isValidUtf8(String raw) {
        return StandardCharsets.UTF_8.newEncoder().canEncode(raw);
    }

    /// Returns valid text, with U+FFFD in place of invalid bytes.
    public static String toDisplayString(String raw) {
        return bytes(raw).toStringUtf8();
    }

    /// Compares by the original bytes, which is the order of Go's strings.
    public static int compare(String a, String b) {
        int commonLength = Math.min(a.length(), b.length());
        for (int i = 0; i < commonLength; i++) {
            char x = a.charAt(i);
            char y = b.charAt(i);
            if (x != y) {
                // Without surrogates, the order of chars is the order of their UTF-8 encodings.
                return Character.isSurrogate(x) || Character.isSurrogate(y)
                        ? ByteString.unsignedLexicographicalComparator().compare(bytes(a), bytes(b))
                        : Character.compare(x, y);
            }
        }
        return Integer.compare(a.length(), b.length());
    }
}
