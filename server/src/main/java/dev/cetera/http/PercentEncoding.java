package dev.cetera.http;

import com.google.protobuf.ByteString;
import dev.cetera.golang.GoStrconv;
import java.util.HexFormat;

/// Percent-encodes and decodes bytes as Go's `net/url` does. The bytes need not be UTF-8. Stateless.
public final class PercentEncoding {
    private static final String UNESCAPED_IN_PATH = "-_.~$&+,/:;=@";
    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    private PercentEncoding() {}

    /// Decodes a path, or a name or value of a form.
    ///
    /// @param plusIsSpace true in a form or query, false in a path
    /// @throws IllegalArgumentException with Go's message, at a percent sign without two hex digits
    public static ByteString decode(ByteString text, boolean plusIsSpace) {
        var bytes = text.toByteArray();
        int length = 0;
        int index = 0;
        while (index < bytes.length) {
            byte b = bytes[index];
            if (b != '%') {
                bytes[length++] = plusIsSpace && b == '+' ? (byte) ' ' : b;
                index++;
            } else if (index + 2 < bytes.length
                    && HexFormat.isHexDigit(bytes[index + 1])
                    && HexFormat.isHexDigit(bytes[index + 2])) {
                bytes[length++] = (byte)
                        (HexFormat.fromHexDigit(bytes[index + 1]) << 4 | HexFormat.fromHexDigit(bytes[index + 2]));
                index += 3;
            } else {
                throw new IllegalArgumentException("invalid URL escape "
                        + GoStrconv.quote(text.substring(index, Math.min(index + 3, bytes.length))));
            }
        }
        return ByteString.copyFrom(bytes, 0, length);
    }

    static String encodePath(ByteString path) {
        var text = new StringBuilder(path.size());
        for (byte b : path.toByteArray()) {
            if (b > 0 && (Character.isLetterOrDigit(b) || UNESCAPED_IN_PATH.indexOf(b) >= 0)) {
                text.append((char) b);
            } else {
                text.append('%').append(HEX.toHexDigits(b));
            }
        }
        return text.toString();
    }
}
