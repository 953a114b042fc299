package dev.cetera.tls;

import dev.cetera.x509.VerificationException;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// Describes handshake failures, with Go's error text where Go has one. Stateless.
public final class HandshakeErrors {
    /// The error for a certificate with an empty subject. Go accepts it, but the JDK cannot parse it and has no
    /// option to allow it.
    static final String EMPTY_SUBJECT =
            "x509: certificate has an empty subject and no critical subjectAltName extension, "
                    + "which RFC 5280 and Java require; reissue it with a common name or with that extension marked critical";

    private static final Pattern ALERT = Pattern.compile("Received fatal alert: (\\w+)");
    private static final Map<String, String> ALERTS = Map.of(
            "unknown_ca", "unknown certificate authority",
            "certificate_unknown", "unknown certificate",
            "certificate_expired", "expired certificate",
            "certificate_revoked", "revoked certificate",
            "protocol_version", "protocol version not supported",
            "certificate_required", "certificate required",
            "no_application_protocol", "no application protocol");

    private HandshakeErrors() {}

    public static String of(Throwable error) {
        if (error instanceof TlsException tlsError) {
            return String.valueOf(tlsError.getMessage());
        }
        for (@Nullable Throwable cause = error; cause != null; cause = cause.getCause()) {
            var goText = goMessage(cause);
            if (goText != null) {
                return goText;
            }
        }
        return "tls: " + error.getMessage();
    }

    private static @Nullable String goMessage(Throwable cause) {
        var text = String.valueOf(cause.getMessage());
        var alert = ALERT.matcher(text);
        if (alert.find()) {
            var name = alert.group(1);
            return "remote error: tls: " + ALERTS.getOrDefault(name, name.replace('_', ' '));
        }
        return switch (cause) {
            case ClosedChannelException _ -> "EOF";
            case SslHandshakeTimeoutException _ -> "i/o timeout";
            case NotSslRecordException _ -> "tls: first record does not look like a TLS handshake";
            case VerificationException _ -> "tls: failed to verify certificate: " + text;
            default -> {
                for (var nameError : List.of(AllowedNames.COMMON_NAME_REFUSED, AllowedNames.HOSTNAME_REFUSED)) {
                    if (text.contains(nameError)) {
                        yield nameError;
                    }
                }
                if (isEmptySubject(cause)) {
                    yield EMPTY_SUBJECT;
                }
                yield text.contains("Empty client certificate chain")
                        ? "tls: client didn't provide a certificate"
                        : text.contains("no cipher suites in common")
                                ? "tls: no cipher suite supported by both client and server"
                                : null;
            }
        };
    }

    static boolean isEmptySubject(Throwable failure) {
        return String.valueOf(failure.getMessage()).contains("subject field is empty");
    }

    /// Returns etcd's log line for a rejected connection.
    ///
    /// @param session the possibly incomplete TLS session, or null
    public static String rejectionLogLine(
            String remote, Throwable error, String serverName, @Nullable SSLSession session) {
        var line = new StringBuilder("rejected connection from \"")
                .append(remote)
                .append("\" (error ")
                .append(quoted(of(error)))
                .append(", ServerName ")
                .append(quoted(serverName));
        var peerCertificates =
                session == null ? List.<java.security.cert.X509Certificate>of() : ServerTls.peerCertificates(session);
        if (!peerCertificates.isEmpty()) {
            line.append(", IPAddresses ")
                    .append(PeerAddressVerifier.quoted(PeerAddressVerifier.addresses(peerCertificates.getFirst())))
                    .append(", DNSNames ")
                    .append(PeerAddressVerifier.quoted(PeerAddressVerifier.hosts(peerCertificates.getFirst())));
        }
        return line.append(')').toString();
    }

    private static String quoted(String text) {
        var quoted = new StringBuilder("\"");
        text.chars().forEach(c -> {
            switch (c) {
                case '"', '\\' -> quoted.append('\\').append((char) c);
                case '\n' -> quoted.append("\\n");
                default -> quoted.append(c < ' ' ? '?' : (char) c);
            }
        });
        return quoted.append('"').toString();
    }
}
