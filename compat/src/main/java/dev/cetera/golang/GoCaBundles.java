package dev.cetera.golang;

import dev.cetera.endpoint.TlsContexts;
import dev.cetera.endpoint.TlsContexts.Checks;
import dev.cetera.x509.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// Finds the system's trusted CAs where Go programs do. The JDK's own trust store would lack a CA that an organization
/// has installed, and the packages have none. Stateless.
public final class GoCaBundles {
    private static final List<String> BUNDLES = List.of(
            "/etc/ssl/certs/ca-certificates.crt",
            "/etc/pki/tls/certs/ca-bundle.crt",
            "/etc/ssl/ca-bundle.pem",
            "/etc/pki/tls/cacert.pem",
            "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
            "/etc/ssl/cert.pem");

    private static final String DIRECTORIES = "/etc/ssl/certs:/etc/pki/tls/certs";
    private static final int MAX_FILE_BYTES = 16 << 20;

    private GoCaBundles() {}

    /// Returns the file that `SSL_CERT_FILE` names, or else one path for each kind of system. The first that exists is
    /// the bundle.
    public static List<String> candidates(Map<String, String> environment) {
        var certFile = environment.getOrDefault("SSL_CERT_FILE", "");
        return certFile.isEmpty() ? BUNDLES : List.of(certFile);
    }

    /// Returns the CAs in the first readable bundle and in the directories of `SSL_CERT_DIR`. Unlike in Go,
    /// `SSL_CERT_FILE` turns the default directories off, so that no public CA can issue client certificates.
    public static List<X509Certificate> certificates(Map<String, String> environment) {
        var certificates = new LinkedHashSet<X509Certificate>();
        var seenFiles = new HashSet<Path>();
        candidates(environment).stream()
                .map(Path::of)
                .filter(Files::isReadable)
                .findFirst()
                .ifPresent(bundle -> read(bundle, seenFiles, certificates));
        var directories = environment.getOrDefault("SSL_CERT_DIR", "");
        if (directories.isEmpty()
                && environment.getOrDefault("SSL_CERT_FILE", "").isEmpty()) {
            directories = DIRECTORIES;
        }
        for (var directory : directories.split(":", -1)) {
            if (directory.isEmpty()) {
                continue;
            }
            try (var files = Files.list(Path.of(directory))) {
                files.filter(Files::isRegularFile).forEach(file -> read(file, seenFiles, certificates));
            } catch (IOException e) {
                // Skipped, as in Go.
            }
        }
        return List.copyOf(certificates);
    }

    private static void read(Path file, Set<Path> seenFiles, Set<X509Certificate> certificates) {
        List<Pem> blocks;
        try (var in = Files.newInputStream(file)) {
            blocks = seenFiles.add(file.toRealPath())
                    ? Pem.blocksWithoutHeaders(in.readNBytes(MAX_FILE_BYTES))
                    : List.of();
        } catch (IOException e) {
            return;
        }
        for (var block : blocks) {
            try {
                if (block.type().equals(Pem.CERTIFICATE)) {
                    certificates.add(block.certificate());
                }
            } catch (CertificateException e) {
                // Skip the malformed certificate and keep the rest.
            }
        }
    }

    /// Returns a client context of [TlsContexts]. Without `caFile` it also trusts the system's CAs, unless the JVM
    /// was given a trust store and neither variable is set.
    public static SSLContext context(
            @Nullable Path caFile, @Nullable Path certFile, @Nullable Path keyFile, Checks checks, String serverName) {
        boolean hasVariable = System.getenv("SSL_CERT_FILE") != null || System.getenv("SSL_CERT_DIR") != null;
        boolean usesSystem = caFile == null
                && checks == Checks.ALL
                && (hasVariable || System.getProperty("javax.net.ssl.trustStore") == null);
        return TlsContexts.context(
                caFile, usesSystem ? certificates(System.getenv()) : List.of(), certFile, keyFile, checks, serverName);
    }
}
