package dev.cetera.http;

import com.google.protobuf.ByteString;
import dev.cetera.golang.GoStrconv;
import java.util.HexFormat;

/// Percent-encodes and decodes bytes as Go's `net/url` does. The bytes need not be UTF-8. Stateless.
public final class PercentEncoding {
    private static final String PLAIN_IN_PATH = "-_.~$&+,/:;=@";
    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    private PercentEncoding() {}

    /// Decodes a path, or a name or value of a form.
    ///
    /// @param plusIsSpace true in a form or query, false in a path
    /// @throws IllegalArgumentException with Go's message, at a percent sign without two hex digits
    public static ByteString decode(ByteString text, boolean plusIsSpace) {
        var bytes = text.toByteArray();
        int length = 0;
        int at = 0;
        while (at < bytes.length) {
            byte next = bytes[at];
            if (next != '%') {
                bytes[length++] = plusIsSpace && next == '+' ? (byte) ' ' : next;
                at++;
            } else if (at + 2 < bytes.length
                    && HexFormat.isHexDigit(bytes[at + 1])
                    && HexFormat.isHexDigit(bytes[at + 2])) {
                bytes[length++] =
                        (byte) (HexFormat.fromHexDigit(bytes[at + 1]) << 4 | HexFormat.fromHexDigit(bytes[at + 2]));
                at += 3;
            } else {
                throw new IllegalArgumentException(
                        "invalid URL escape " + GoStrconv.quote(text.substring(at, Math.min(at + 3, bytes.length))));
            }
        }
        return ByteString.copyFrom(bytes, 0, length);
    }

    static String encodePath(ByteString path) {
        var text = new StringBuilder(path.size());
        for (byte next : path.toByteArray()) {
            if (next > 0 && (Character.isLetterOrDigit(next) || PLAIN_IN_PATH.indexOf(next) >= 0)) {
                text.append((char) next);
            } else {
                text.append('%').append(HEX.toHexDigits(next));
            }
        }
        return text.toString();
    }
}
