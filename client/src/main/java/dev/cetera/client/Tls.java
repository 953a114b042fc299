package dev.cetera.client;

import java.nio.file.Path;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/// TLS settings for connections to members. Files are PEM; a private key may be PKCS#8, PKCS#1 or SEC1, and must not be
/// encrypted. Changed files are reloaded for new connections.
///
/// @param context if present, takes precedence over all files
/// @param authorities the CAs that must have signed the members' certificates; empty for the JVM's trusted CAs
/// @param certificate the client certificate, with its intermediate certificates
/// @param key the private key of the client certificate
/// @param serverName the name that the members' certificates must match; empty for each endpoint's own host
/// @param verification whether the members' certificates are verified
/// @param scope the endpoints that these settings apply to
public record Tls(
        Optional<SSLContext> context,
        Optional<Path> authorities,
        Optional<Path> certificate,
        Optional<Path> key,
        Optional<String> serverName,
        Verification verification,
        Scope scope) {
    /// How the members' certificates are verified.
    public enum Verification {
        FULL,
        /// No verification: a man in the middle can read and modify all traffic.
        NONE
    }

    /// Which endpoints use TLS.
    public enum Scope {
        /// All endpoints, regardless of their scheme.
        ALL,
        /// All endpoints except those that start with `http://`, which use plaintext.
        ALL_BUT_HTTP
    }

    /// Returns settings that trust the JVM's default CAs.
    public static Tls system() {
        return new Tls(
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Verification.FULL,
                Scope.ALL);
    }

    /// Returns settings that use the given SSL context.
    public static Tls of(SSLContext context) {
        return new Tls(
                Optional.of(context),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Verification.FULL,
                Scope.ALL);
    }

    /// Returns settings that trust the CAs in a PEM file.
    public static Tls trusting(Path authorities) {
        return system().withAuthorities(authorities);
    }

    /// Returns a copy that trusts the CAs in a PEM file.
    public Tls withAuthorities(Path file) {
        return new Tls(context, Optional.of(file), certificate, key, serverName, verification, scope);
    }

    /// Returns a copy that presents a client certificate.
    public Tls withCertificate(Path certificateFile, Path keyFile) {
        return new Tls(
                context,
                authorities,
                Optional.of(certificateFile),
                Optional.of(keyFile),
                serverName,
                verification,
                scope);
    }

    /// Returns a copy that verifies the members' certificates against `name`.
    public Tls withServerName(String name) {
        return new Tls(context, authorities, certificate, key, Optional.of(name), verification, scope);
    }

    /// Returns a copy that does not verify the members' certificates. For testing only.
    public Tls withoutVerification() {
        return new Tls(context, authorities, certificate, key, serverName, Verification.NONE, scope);
    }

    /// Returns a copy that leaves `http://` endpoints in plaintext, as etcd's Go client does. Otherwise TLS applies to
    /// every endpoint, including the URLs that members advertise.
    public Tls exceptForHttp() {
        return new Tls(context, authorities, certificate, key, serverName, verification, Scope.ALL_BUT_HTTP);
    }
}
