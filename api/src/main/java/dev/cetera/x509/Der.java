package dev.cetera.x509;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;

/// One DER element. The JDK has no accessor for name constraints, and hides all alternative names of a certificate if
/// one of them breaks its own syntax rules, so these extensions are read here. Immutable.
final class Der {
    static final int EMAIL = 0x81;
    static final int DNS_NAME = 0x82;
    static final int URI = 0x86;
    static final int IP_ADDRESS = 0x87;

    /// The kinds of `GeneralName` that Go interprets. It ignores the others.
    static final List<Integer> NAME_TAGS = List.of(EMAIL, DNS_NAME, URI, IP_ADDRESS);

    private static final int LONG_FORM = 0x80;
    private static final int MAX_LENGTH_BYTES = 3;

    final int tag;

    /// The content octets, which must not be modified.
    final byte[] content;

    private Der(int tag, byte[] content) {
        this.tag = tag;
        this.content = content;
    }

    /// Returns the elements of an extension whose value is a sequence; none if the certificate lacks the extension.
    static List<Der> extension(X509Certificate certificate, String oid) throws VerificationException {
        var octets = certificate.getExtensionValue(oid);
        return octets == null ? List.of() : parse(octets).first().children();
    }

    static Der parse(byte[] encoded) throws VerificationException {
        return new Der(0, encoded).first();
    }

    Der first() throws VerificationException {
        var children = children();
        if (children.isEmpty()) {
            throw malformed();
        }
        return children.get(0);
    }

    List<Der> children() throws VerificationException {
        var children = new ArrayList<Der>();
        var in = ByteBuffer.wrap(content);
        while (in.hasRemaining()) {
            int childTag = nextByte(in);
            var bytes = new byte[length(in)];
            in.get(bytes);
            children.add(new Der(childTag, bytes));
        }
        return children;
    }

    String text() {
        return new String(content, StandardCharsets.UTF_8);
    }

    private static int length(ByteBuffer in) throws VerificationException {
        int length = nextByte(in);
        if (length >= LONG_FORM) {
            int count = length - LONG_FORM;
            if (count == 0 || count > MAX_LENGTH_BYTES) {
                throw malformed();
            }
            length = 0;
            for (int i = 0; i < count; i++) {
                length = (length << Byte.SIZE) | nextByte(in);
            }
        }
        if (length > in.remaining()) {
            throw malformed();
        }
        return length;
    }

    private static int nextByte(ByteBuffer in) throws VerificationException {
        if (!in.hasRemaining()) {
            throw malformed();
        }
        return Byte.toUnsignedInt(in.get());
    }

    static VerificationException malformed() {
        return new VerificationException("x509: malformed extension");
    }
}
