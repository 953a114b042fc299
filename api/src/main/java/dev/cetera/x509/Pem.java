package dev.cetera.x509;

import dev.cetera.text.TextFiles;
import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.RSAPrivateKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// One block of a PEM file, and the parser of its certificate or private key. Immutable.
///
/// @param type the label, such as `CERTIFICATE`
/// @param der the decoded contents; callers must not modify them
public record Pem(String type, byte[] der) {
    public static final String CERTIFICATE = "CERTIFICATE";
    public static final String PRIVATE_KEY = "PRIVATE KEY";

    /// The body ends at the next five dashes, so that a block without an end line does not swallow the next one.
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([^-\\r\\n]+)-----((?:[^-]++|-(?!----))*+)-----END \\1-----");

    private static final Pattern SPACE = Pattern.compile("[\\s\\h\\uFEFF]");
    /// A header ends with a line break, so text before the end line damages the block.
    private static final Pattern HEADER_OR_SPACE =
            Pattern.compile("(?<![^\\r\\n])[^:\\r\\n]*+:[^\\r\\n]*+(?=[\\r\\n])|" + SPACE);
    /// A begin line that is no comment, also with the dashes of a word processor.
    private static final Pattern BEGIN_LINE = Pattern.compile("[^#]*\\p{Pd}BEGIN ");

    private static final Pattern END_LINE = Pattern.compile("[^#]*-----END ");
    private static final String BEGIN = "-----BEGIN ";

    private static final int LINE_LENGTH = 64;

    /// DER of `SEQUENCE { OID 1.2.840.113549.1.1.1, NULL }`.
    private static final byte[] RSA_ALGORITHM_ID = {
        0x30, 0x0d, 0x06, 0x09, 0x2a, (byte) 0x86, 0x48, (byte) 0x86, (byte) 0xf7, 0x0d, 0x01, 0x01, 0x01, 0x05, 0x00
    };
    /// DER of `OID 1.2.840.10045.2.1`.
    private static final byte[] EC_PUBLIC_KEY_OID = {0x06, 0x07, 0x2a, (byte) 0x86, 0x48, (byte) 0xce, 0x3d, 0x02, 0x01
    };
    private static final byte[] VERSION_0 = {0x02, 0x01, 0x00};
    private static final int SEQUENCE = 0x30;
    private static final int INTEGER = 0x02;
    private static final int OCTET_STRING = 0x04;
    private static final int CURVE_TAG = 0xa0;
    private static final int MULTI_PRIME_RSA_FIELDS = 10;

    /// Returns all blocks in order. As in Go, text between blocks is ignored, and a block is skipped if it is damaged
    /// or has text before it in its first line, such as `#`. Unlike in Go, a block may follow white space, a byte
    /// order mark or the previous block in that line, or be in quotes.
    public static List<Pem> blocks(byte[] file) {
        return parse(file, HEADER_OR_SPACE).blocks();
    }

    /// Like `blocks`, but skips each block that has headers, as Go does among the system's CAs.
    public static List<Pem> blocksWithoutHeaders(byte[] file) {
        return parse(file, SPACE).blocks(); // the colon of a header is invalid in Base64
    }

    /// Returns the numbers of the lines that begin a skipped block, except those that `#` comments out. A block
    /// that has lost its begin line is reported by its end line.
    public static List<Integer> skippedLines(byte[] file) {
        var otherText = parse(file, HEADER_OR_SPACE).otherText();
        var lines = otherText.lines().toList();
        var skipped = new ArrayList<Integer>();
        boolean isInBlock = false;
        for (int number = 1; number <= lines.size(); number++) {
            var line = lines.get(number - 1);
            boolean isCut =
                    number == lines.size() && !line.isEmpty() && otherText.endsWith(line) && BEGIN.startsWith(line);
            if (isCut
                    || BEGIN_LINE.matcher(line).lookingAt()
                    || (!isInBlock && END_LINE.matcher(line).lookingAt())) {
                skipped.add(number);
            }
            if (line.contains("-BEGIN ") || line.contains("-END ")) {
                isInBlock = line.lastIndexOf("-BEGIN ") > line.lastIndexOf("-END ");
            }
        }
        return List.copyOf(skipped);
    }

    /// The contents of a file.
    ///
    /// @param otherText the file without the blocks, but with their line breaks
    private record Parsed(List<Pem> blocks, String otherText) {}

    private static Parsed parse(byte[] file, Pattern ignoredText) {
        var text = TextFiles.decodeAsciiFormat(file);
        var blocks = new ArrayList<Pem>();
        var otherText = new StringBuilder();
        int previousEnd = 0;
        for (var block = BLOCK.matcher(text); block.find(); ) {
            var before = text.substring(previousEnd, block.start());
            if (!beginsLine(before, text, block.end())) {
                continue;
            }
            try {
                var base64 = ignoredText.matcher(block.group(2)).replaceAll("");
                blocks.add(new Pem(block.group(1), Base64.getDecoder().decode(base64)));
            } catch (IllegalArgumentException e) {
                continue;
            }
            otherText.append(before).append(block.group().replaceAll("[^\\r\\n]+", " "));
            previousEnd = block.end();
        }
        return new Parsed(
                List.copyOf(blocks),
                otherText.append(text, previousEnd, text.length()).toString());
    }

    /// Returns whether a block has nothing before it in its line but white space, or a quote that is closed.
    ///
    /// @param before the text between the previous accepted block and this one
    /// @param end the offset in `text` at which this block ends
    private static boolean beginsLine(String before, String text, int end) {
        var line = before.substring(Math.max(before.lastIndexOf('\n'), before.lastIndexOf('\r')) + 1);
        var prefix = SPACE.matcher(line).replaceAll("");
        return prefix.isEmpty() || (List.of("\"", "'").contains(prefix) && text.indexOf(prefix, end) >= 0);
    }

    /// Returns the block as it is written to a file.
    public String text() {
        var base64 = Base64.getMimeEncoder(LINE_LENGTH, new byte[] {'\n'}).encodeToString(der);
        return "-----BEGIN " + type + "-----\n" + base64 + "\n-----END " + type + "-----\n";
    }

    public X509Certificate certificate() throws CertificateException {
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der));
    }

    /// Parses an RSA, EC or EdDSA key in an encoding that Go accepts, regardless of the label. Java parses only
    /// PKCS#8, so PKCS#1 (RSA) and SEC 1 (EC) are wrapped in it first.
    public PrivateKey privateKey() throws GeneralSecurityException {
        List<Der> fields;
        try {
            fields = Der.parse(der).children();
            var rsa = rsaFields(fields);
            if (rsa.size() == MULTI_PRIME_RSA_FIELDS) {
                // The JDK parses two primes only, but can sign with the modulus and the private exponent.
                var modulus = new BigInteger(1, rsa.get(1).content);
                var exponent = new BigInteger(1, rsa.get(3).content);
                return KeyFactory.getInstance("RSA").generatePrivate(new RSAPrivateKeySpec(modulus, exponent));
            }
        } catch (VerificationException e) {
            throw new GeneralSecurityException("malformed private key", e);
        }
        // Each encoding is a sequence that begins with a version; the type of the second field identifies it.
        return parsePkcs8(
                switch (fields.size() < 2 ? SEQUENCE : fields.get(1).tag) {
                    case INTEGER ->
                        encodeElement(SEQUENCE, VERSION_0, RSA_ALGORITHM_ID, encodeElement(OCTET_STRING, der));
                    case OCTET_STRING ->
                        encodeElement(
                                SEQUENCE,
                                VERSION_0,
                                encodeElement(SEQUENCE, EC_PUBLIC_KEY_OID, curve(fields)),
                                encodeElement(OCTET_STRING, der));
                    default -> der;
                });
    }

    /// Returns the public key of an RSA private key with more than two primes, which [#privateKey] does not retain.
    /// Empty for any other key.
    public Optional<PublicKey> multiPrimePublicKey() throws GeneralSecurityException {
        try {
            var rsa = rsaFields(Der.parse(der).children());
            if (rsa.size() != MULTI_PRIME_RSA_FIELDS) {
                return Optional.empty();
            }
            var spec =
                    new RSAPublicKeySpec(new BigInteger(1, rsa.get(1).content), new BigInteger(1, rsa.get(2).content));
            return Optional.of(KeyFactory.getInstance("RSA").generatePublic(spec));
        } catch (VerificationException e) {
            throw new GeneralSecurityException("malformed private key", e);
        }
    }

    /// Unwraps the fields of an RSA key in PKCS#8, and returns those of any other encoding unchanged.
    private static List<Der> rsaFields(List<Der> fields) throws VerificationException {
        return fields.size() > 2 && Arrays.equals(encodeElement(SEQUENCE, fields.get(1).content), RSA_ALGORITHM_ID)
                ? Der.parse(fields.get(2).content).children()
                : fields;
    }

    private static PrivateKey parsePkcs8(byte[] der) throws GeneralSecurityException {
        GeneralSecurityException lastError = null;
        for (var algorithm : List.of("RSA", "EC", "EdDSA")) {
            try {
                return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(der));
            } catch (GeneralSecurityException e) {
                lastError = e; // try the next algorithm
            }
        }
        throw new GeneralSecurityException("unsupported private key algorithm", lastError);
    }

    /// Returns the curve's OID, which is the field with tag 0 of a SEC1 key.
    private static byte[] curve(List<Der> sec1) throws GeneralSecurityException {
        for (var field : sec1) {
            if (field.tag == CURVE_TAG) {
                return field.content;
            }
        }
        throw new GeneralSecurityException("EC private key does not specify its curve");
    }

    private static byte[] encodeElement(int tag, byte[]... parts) {
        var content = new java.io.ByteArrayOutputStream();
        for (var part : parts) {
            content.writeBytes(part);
        }
        var element = new java.io.ByteArrayOutputStream();
        element.write(tag);
        int length = content.size();
        if (length < 0x80) {
            element.write(length);
        } else if (length < 0x100) {
            element.write(0x81);
            element.write(length);
        } else {
            element.write(0x82);
            element.write(length >> 8);
            element.write(length);
        }
        element.writeBytes(content.toByteArray());
        return element.toByteArray();
    }
}
