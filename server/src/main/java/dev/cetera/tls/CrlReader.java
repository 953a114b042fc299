package dev.cetera.tls;

import com.google.common.primitives.Bytes;
import dev.cetera.text.TextFiles;
import dev.cetera.x509.Pem;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// Reads all lists of a CRL file, in PEM or in DER. A file is used whole or not at all, because a skipped list would
/// admit those that it revokes. Stateless.
final class CrlReader {
    /// The first byte of a list in DER.
    private static final byte SEQUENCE = 0x30;
    /// A tag that each list in DER has, and a control character that text lacks.
    private static final byte OBJECT_IDENTIFIER = 0x06;

    private CrlReader() {}

    /// Reports a file that has a list which cannot be read.
    static final class DamagedException extends TlsException {
        private static final long serialVersionUID = 1;

        private DamagedException(String file, String detail) {
            super(file + ": malformed certificate revocation list (" + detail + ")");
        }
    }

    /// Returns at least one list.
    static Crls read(String file) throws TlsException {
        var bytes = PemFiles.read(file);
        boolean isDer = Bytes.contains(bytes, OBJECT_IDENTIFIER) && bytes[0] == SEQUENCE;
        var lists = isDer ? fromDer(file, bytes, "") : fromPem(file, bytes);
        if (lists.isEmpty()) {
            throw new TlsException(file + ": no certificate revocation list in PEM or DER");
        }
        return new Crls(List.copyOf(lists));
    }

    private static List<Crl> fromPem(String file, byte[] bytes) throws DamagedException {
        if (TextFiles.decodeAsciiFormat(bytes).indexOf(OBJECT_IDENTIFIER) >= 0) {
            throw new DamagedException(file, "it has both text and binary data; convert each list to PEM");
        }
        var skipped = Pem.skippedLines(bytes);
        if (!skipped.isEmpty()) {
            throw new DamagedException(
                    file,
                    "the PEM block in line " + skipped.getFirst() + " is damaged or follows other text in that line;"
                            + " replace it with a complete list");
        }
        var lists = new ArrayList<Crl>();
        int number = 0;
        for (var block : Pem.blocks(bytes)) {
            number++;
            if (!block.type().endsWith(Pem.CERTIFICATE) && !block.type().endsWith("KEY")) {
                lists.addAll(fromDer(file, block.der(), " of PEM block " + number));
            }
        }
        return lists;
    }

    /// Reads lists that follow each other. White space may end them, as an editor or `echo` adds it.
    private static List<Crl> fromDer(String file, byte[] der, String where) throws DamagedException {
        var lists = new ArrayList<Crl>();
        var in = new ByteArrayInputStream(der);
        int offset = 0;
        do {
            var place = "at byte " + offset + where + ": ";
            if (offset == der.length || der[offset] != SEQUENCE) {
                throw new DamagedException(file, place + "no list in DER; convert each list to PEM");
            }
            try {
                lists.add(new Crl(in));
            } catch (IOException | RuntimeException e) {
                throw new DamagedException(file, place + e.getMessage());
            }
            offset = der.length - in.available();
        } while (!new String(der, offset, in.available(), StandardCharsets.ISO_8859_1)
                .trim()
                .isEmpty());
        return lists;
    }
}
