package dev.cetera.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.bouncycastle.util.encoders.DecoderException;
import org.bouncycastle.util.io.pem.PemReader;
import org.jspecify.annotations.Nullable;

/// One block of a PEM file. Text between blocks is ignored. Immutable.
///
/// @param type the label, such as `CERTIFICATE`
/// @param der  the decoded contents; callers must not modify them
record Pem(String type, byte[] der) {
    private static final Pattern BLOCK_START = Pattern.compile("(?=-----BEGIN )");
    private static final Pattern BOUNDARY = Pattern.compile("-----(BEGIN|END) [^-\\r\\n]+-----");

    /// The file size limit, which exceeds the largest CA bundle in use.
    private static final long MAX_FILE = 16 << 20;

    /// Returns all blocks in order. A damaged block is skipped, as in Go.
    static List<Pem> blocks(byte[] file) {
        // One reader per block, so that a block without an end line does not swallow the next one.
        return BLOCK_START
                .splitAsStream(new String(file, StandardCharsets.ISO_8859_1))
                .flatMap(text -> Stream.ofNullable(block(text)))
                .toList();
    }

    private static @Nullable Pem block(String text) {
        // PemReader needs each boundary on a line of its own; indented and single-line files are accepted too.
        try (var reader = new PemReader(new StringReader(BOUNDARY.matcher(text).replaceAll("\n$0\n")))) {
            var object = reader.readPemObject();
            return object == null ? null : new Pem(object.getType(), object.getContent());
        } catch (IOException | DecoderException damaged) {
            return null;
        }
    }

    /// Parses the certificate blocks, in order.
    static List<X509Certificate> certificates(String file, List<Pem> blocks) throws TlsException {
        var certificates = new ArrayList<X509Certificate>();
        for (var block : blocks) {
            if (block.type.equals("CERTIFICATE")) {
                certificates.add(certificate(file, block.der));
            }
        }
        return List.copyOf(certificates);
    }

    private static X509Certificate certificate(String file, byte[] der) throws TlsException {
        try {
            return (X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der));
        } catch (CertificateException malformed) {
            if (HandshakeErrors.isEmptySubject(malformed)) {
                throw new TlsException(file + ": " + HandshakeErrors.EMPTY_SUBJECT, malformed);
            }
            throw new TlsException(file + ": x509: malformed certificate (" + malformed.getMessage() + ")", malformed);
        }
    }

    /// Reads a file.
    ///
    /// @throws TlsException with Go's message, such as `open FILE: no such file or directory`
    static byte[] read(String file) throws TlsException {
        try {
            var path = Path.of(file);
            if (Files.size(path) > MAX_FILE) {
                throw new TlsException(file + ": larger than " + MAX_FILE + " bytes");
            }
            return Files.readAllBytes(path);
        } catch (NoSuchFileException absent) {
            throw new TlsException("open " + file + ": no such file or directory", absent);
        } catch (AccessDeniedException denied) {
            throw new TlsException("open " + file + ": permission denied", denied);
        } catch (TlsException known) {
            throw known;
        } catch (IOException failed) {
            throw new TlsException("read " + file + ": " + failed.getMessage(), failed);
        }
    }
}
