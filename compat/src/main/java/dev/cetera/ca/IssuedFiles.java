package dev.cetera.ca;

import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The PEM files with which another program connects to one kind of port. Immutable.
///
/// @param caFile the trusted CAs
public record IssuedFiles(Path caFile, Path certificate, Path key) {
    private static final Pattern FILE_NAME = Pattern.compile("(?i)(?!(peer-)?ca$)[^/\\p{Cc}]+");

    /// Returns `ca.crt`, `NAME.crt` and `NAME.key`; for the peer port `peer-ca.crt`, `NAME-peer.crt` and
    /// `NAME-peer.key`.
    ///
    /// @throws IllegalArgumentException if the name cannot be part of these file names
    public static IssuedFiles inDirectory(Path directory, Port port, String name) {
        if (!FILE_NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("the name " + GoStrconv.quote(name)
                    + " cannot name the files: it must not be empty, ca or peer-ca, or contain a slash");
        }
        var base = port == Port.PEER ? name + "-peer" : name;
        return new IssuedFiles(
                directory.resolve(port == Port.PEER ? "peer-ca.crt" : "ca.crt"),
                directory.resolve(base + ".crt"),
                directory.resolve(base + ".key"));
    }

    /// Returns a file's absolute path as one word of a shell command.
    public static String shellQuote(Path file) {
        var path = file.toAbsolutePath().normalize().toString();
        return path.matches("[\\w./:@+-]+") ? path : "'" + path.replace("'", "'\\''") + "'";
    }

    /// Returns the files that exist and that [#write] would change.
    public List<Path> conflicts(List<X509Certificate> trusted) throws IOException {
        boolean isCaFileUnchanged = Files.isRegularFile(caFile)
                && Files.readString(caFile, StandardCharsets.ISO_8859_1).equals(Certificates.pem(trusted));
        return Stream.of(caFile, certificate, key)
                .skip(isCaFileUnchanged ? 1 : 0)
                .filter(Files::exists)
                .toList();
    }

    /// Writes or replaces the files, and creates their directory.
    public void write(List<X509Certificate> trusted, Identity identity) throws IOException {
        Files.createDirectories(Objects.requireNonNull(key.toAbsolutePath().getParent()));
        PrivateFiles.replace(caFile, Certificates.pem(trusted));
        PrivateFiles.replace(key, Certificates.pem(identity.key()));
        PrivateFiles.replace(certificate, Certificates.pem(identity.chain()));
    }
}
