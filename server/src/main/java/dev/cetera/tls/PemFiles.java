package dev.cetera.tls;

import dev.cetera.logs.Log;
import dev.cetera.x509.Pem;
import dev.cetera.x509.ReloadingFiles;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;

/// Reads the operator's PEM files, and reports failures with Go's messages. Stateless.
final class PemFiles {
    private static final Log LOG = Log.of("pkg/transport");

    /// The file size limit, which exceeds the largest CA bundle in use.
    private static final long MAX_FILE_BYTES = 16 << 20;

    private PemFiles() {}

    /// Loads a value that is reloaded when one of the files changes, and logs each reload.
    static <T> ReloadingFiles<T> reloading(List<String> files, ReloadingFiles.Loader<T, TlsException> loader)
            throws TlsException {
        var listener = new ReloadingFiles.Listener() {
            @Override
            public void reloaded() {
                LOG.info("reloaded the changed TLS files (" + String.join(", ", files) + ")");
            }

            @Override
            public void onError(Exception error) {
                LOG.warning("failed to reload the changed TLS files; keeping the previous ones (" + error.getMessage()
                        + ")");
            }
        };
        return new ReloadingFiles<>(files.stream().map(Path::of).toList(), loader, listener, System::nanoTime);
    }

    /// Returns the blocks of a file, and logs those that are skipped without being commented out.
    static List<Pem> blocks(String file, byte[] content) {
        for (int line : Pem.skippedLines(content)) {
            LOG.warning("skipped the PEM block in line " + line + " of " + file + ", which is damaged or follows"
                    + " other text in that line; correct it, or put '#' before it");
        }
        return Pem.blocks(content);
    }

    /// Parses the certificate blocks, in order.
    static List<X509Certificate> certificates(String file, List<Pem> blocks) throws TlsException {
        var certificates = new ArrayList<X509Certificate>();
        for (var block : blocks) {
            if (block.type().equals(Pem.CERTIFICATE)) {
                certificates.add(certificate(file, block));
            }
        }
        return List.copyOf(certificates);
    }

    private static X509Certificate certificate(String file, Pem block) throws TlsException {
        try {
            return block.certificate();
        } catch (CertificateException e) {
            if (HandshakeErrors.isEmptySubject(e)) {
                throw new TlsException(file + ": " + HandshakeErrors.EMPTY_SUBJECT, e);
            }
            throw new TlsException(file + ": x509: malformed certificate (" + e.getMessage() + ")", e);
        }
    }

    /// Reads a file.
    ///
    /// @throws TlsException with Go's message, such as `open FILE: no such file or directory`
    static byte[] read(String file) throws TlsException {
        try {
            var path = Path.of(file);
            if (Files.size(path) > MAX_FILE_BYTES) {
                throw new TlsException(file + ": larger than " + MAX_FILE_BYTES + " bytes");
            }
            return Files.readAllBytes(path);
        } catch (NoSuchFileException e) {
            throw new TlsException("open " + file + ": no such file or directory", e);
        } catch (AccessDeniedException e) {
            throw new TlsException("open " + file + ": permission denied", e);
        } catch (TlsException e) {
            throw e;
        } catch (IOException e) {
            throw new TlsException("read " + file + ": " + e.getMessage(), e);
        }
    }
}
