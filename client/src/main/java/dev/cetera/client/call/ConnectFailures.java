package dev.cetera.client.call;

import dev.cetera.x509.VerificationException;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.ConnectTimeoutException;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/// Explains why a connection could not be established, and what may help. The client's exceptions and `ceteractl`'s
/// diagnosis both use it, each with the names of its own settings. Immutable.
///
/// @param encrypted whether the connection uses TLS
/// @param untrustedMessage the explanation for a server certificate that no trusted CA has signed
/// @param certificateSetting the setting that supplies a client certificate; null if one is known to be configured
/// @param tlsSetting the settings that turn on TLS
public record ConnectFailures(
        boolean encrypted,
        String untrustedMessage,
        @Nullable String certificateSetting,
        String tlsSetting) {
    public static final String NO_SUCH_HOST = "no such host";
    public static final String REFUSED = "connection refused (no member is listening)";
    public static final String NO_RESPONSE = "no response (check the address and any firewall)";
    public static final String WITHOUT_TLS = "no TLS response (use http:// if the endpoint does not serve TLS)";

    /// Bounds the walk along a chain of causes, which may be circular.
    private static final int MAX_CAUSES = 16;

    /// Returns the explanation for an untrusted certificate that refers the user to `caSetting`.
    public static String unknownAuthority(String caSetting) {
        return "the server certificate is signed by an unknown authority (specify the CA with " + caSetting + ")";
    }

    /// Returns the explanation for a class or method that gRPC needs and the class path lacks.
    public static String incompatibleLibraries(Throwable error) {
        return "the application's gRPC jars are incompatible with each other (import grpc-bom 1.60 or later"
                + " to give them one version, or replace cetera-client with cetera-client-shaded): " + error;
    }

    /// Explains the status with which gRPC reports a failed connection attempt.
    public String explain(Status status) {
        var causes = causeChain(status.getCause());
        for (var cause : causes) {
            if (cause instanceof LinkageError) {
                return incompatibleLibraries(cause);
            }
            if (cause instanceof UnknownHostException) {
                return NO_SUCH_HOST;
            }
            if (cause instanceof FileNotFoundException) {
                return "no such socket file";
            }
            if (cause instanceof ConnectTimeoutException) {
                return NO_RESPONSE;
            }
            if (cause instanceof SSLException failure) {
                return explainHandshake(failure);
            }
            // Netty's native transport also reports an unreachable network as a ConnectException.
            if (cause instanceof ConnectException || cause instanceof NoRouteToHostException) {
                var text = String.valueOf(cause.getMessage());
                return text.toLowerCase(Locale.ROOT).contains("refused") ? REFUSED : text;
            }
        }
        // gRPC marks a close during the handshake with the name of the handler that was waiting.
        boolean inHandshake = String.valueOf(status.getDescription()).contains("ClientTlsHandler");
        return (encrypted && inHandshake ? WITHOUT_TLS : explainClose()) + ", or it is still starting";
    }

    /// Explains a failed TLS handshake.
    public String explainHandshake(SSLException failure) {
        var causes = causeChain(failure);
        var rootCause = causes.get(causes.size() - 1);
        var text = String.valueOf(rootCause.getMessage());
        // The other two texts are the JDK's, for an application's own SSLContext.
        if (text.startsWith(VerificationException.UNKNOWN_AUTHORITY)
                || text.contains("certification path")
                || text.contains("trust anchor")) {
            int hintIndex = text.indexOf(" (possibly because of ");
            return hintIndex < 0 ? untrustedMessage : untrustedMessage + text.substring(hintIndex);
        }
        if (text.contains("Unsupported or unrecognized SSL message")
                || text.contains("not an SSL/TLS record")
                || rootCause instanceof EOFException) {
            return WITHOUT_TLS;
        }
        if (text.contains("handshake timed out")) {
            return NO_RESPONSE;
        }
        if (text.contains("fatal alert")) {
            return explainAlert(text);
        }
        return causes.stream().anyMatch(GeneralSecurityException.class::isInstance)
                ? "the server certificate was rejected: " + text
                : "the TLS handshake failed: " + text;
    }

    /// Explains a TLS alert from the server.
    public String explainAlert(String alert) {
        return "the server aborted the TLS handshake: " + alert + certificateHint();
    }

    /// Explains a connection that the server closed, or answered in another protocol, instead of starting HTTP/2.
    public String explainClose() {
        return encrypted
                ? "the server closed the connection" + certificateHint()
                : "the server is not a member, or it requires TLS (" + tlsSetting + ")";
    }

    private String certificateHint() {
        return certificateSetting == null ? "" : " (it may require a client certificate: " + certificateSetting + ")";
    }

    private static List<Throwable> causeChain(@Nullable Throwable first) {
        var causes = new ArrayList<Throwable>();
        for (var cause = first; cause != null && causes.size() < MAX_CAUSES; cause = cause.getCause()) {
            causes.add(cause);
        }
        return causes;
    }
}
