package dev.cetera.ctl.rpc;

import dev.cetera.ca.Port;
import dev.cetera.client.Client;
import dev.cetera.client.ClientBuilder;
import dev.cetera.client.ClientConfig;
import dev.cetera.client.Tls;
import dev.cetera.client.call.TransportConfig;
import dev.cetera.crypto.NativeCrypto;
import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.endpoint.TlsContexts;
import dev.cetera.golang.GoCaBundles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// The endpoints of a cluster and the settings for connecting to them.
///
/// @param login null to call without credentials
/// @param token a token to send instead of logging in; empty for none
public record Target(
        List<String> endpoints,
        Duration dialTimeout,
        Duration keepAliveTime,
        Duration keepAliveTimeout,
        TlsSettings encryption,
        TransportConfig.@Nullable Login login,
        String token,
        ClientConfig.Limits limits) {
    public Target {
        endpoints = List.copyOf(endpoints);
    }

    /// The TLS settings.
    ///
    /// @param mode whether endpoints without a scheme also use TLS
    /// @param serverName the name to verify server certificates against; null for each endpoint's host name
    /// @param clusterCa the cluster CA file, which takes the place of the other three; or null
    public record TlsSettings(
            @Nullable Path caFile,
            @Nullable Path certificate,
            @Nullable Path key,
            @Nullable String serverName,
            TlsMode mode,
            CertVerification verification,
            @Nullable Path clusterCa) {
        public boolean hasCertificate() {
            return certificate != null || clusterCa != null;
        }

        SSLContext context() {
            var checks = verification == CertVerification.ALL ? TlsContexts.Checks.ALL : TlsContexts.Checks.NONE;
            return clusterCa != null
                    ? ClusterCaTls.context(clusterCa, Port.CLIENT, checks)
                    : GoCaBundles.context(caFile, certificate, key, checks, "");
        }
    }

    /// Which connections use TLS. An endpoint's explicit `http://` or `https://` scheme always takes precedence.
    public enum TlsMode {
        UNLESS_HTTP,
        FOR_HTTPS
    }

    /// Whether server certificates are verified.
    public enum CertVerification {
        ALL,
        NONE
    }

    /// Returns the endpoints that are well-formed. A command that calls each endpoint fails at the others.
    ///
    /// @throws IllegalArgumentException if all are malformed
    public List<EndpointAddress> addresses() {
        return EndpointAddress.parseUsable(endpoints, _ -> {});
    }

    /// Returns a client for this target, authenticated if there are credentials.
    public Client client() {
        return login == null ? builder().connect() : connect(builder(), dialTimeout);
    }

    /// Returns a connected client, or fails if connecting takes longer than `timeout`.
    public Client connectedClient(Duration timeout) {
        return connect(builder().waitUntilConnected(), timeout);
    }

    /// Connects on another thread, so that this one can run a [Countdown]. An interrupted attempt closes its client.
    private static Client connect(ClientBuilder builder, Duration timeout) {
        try {
            return Rpc.dial(() -> startDial(builder), timeout);
        } catch (IllegalStateException e) {
            throw e.getCause() instanceof InterruptedException ? RpcException.canceled() : e;
        }
    }

    private static Future<Client> startDial(ClientBuilder builder) {
        var attempt = new FutureTask<>(builder::connect);
        Thread.ofPlatform().name("dial").daemon().start(attempt);
        return attempt;
    }

    private ClientBuilder builder() {
        Preloader.preloadTransport();
        var builder = Client.builder()
                .endpoints(addresses().stream().map(EndpointAddress::text).toList())
                .dialTimeout(Duration.ZERO)
                .keepAlive(keepAliveTime, keepAliveTimeout)
                .maxSendBytes(limits.sendBytes())
                .maxReceiveBytes(limits.receiveBytes())
                .metadata(this::metadata);
        var context = sslContext();
        if (context != null) {
            var tls = Tls.of(context).exceptForHttp();
            builder.tls(encryption.serverName() == null ? tls : tls.withServerName(encryption.serverName()));
        }
        if (login != null) {
            builder.login(login.user(), login.password());
        }
        return builder;
    }

    /// Returns the TLS context, or null for cleartext. If any endpoint requires TLS, it applies to all except
    /// `http://` endpoints.
    public @Nullable SSLContext sslContext() {
        boolean useTls =
                encryption.mode() == TlsMode.UNLESS_HTTP || addresses().stream().anyMatch(EndpointAddress::secure);
        if (!useTls) {
            return null;
        }
        // A failure only makes the handshake slower, and scripts compare a command's output with etcdctl's.
        var _ = NativeCrypto.install(NativeCrypto.Scope.SIGNATURES_AND_DATA);
        return encryption.context();
    }

    /// Returns the system's CA bundle if Java has no trust store, as in the packages; otherwise null.
    public static @Nullable Path systemCaBundle() {
        var javaTrustStore = Path.of(System.getProperty("java.home"), "lib/security/cacerts");
        if (Files.exists(javaTrustStore) || System.getProperty("javax.net.ssl.trustStore") != null) {
            return null;
        }
        return GoCaBundles.candidates(System.getenv()).stream()
                .map(Path::of)
                .filter(Files::exists)
                .findFirst()
                .orElse(null);
    }

    public Target withEndpoints(List<String> newEndpoints) {
        return new Target(newEndpoints, dialTimeout, keepAliveTime, keepAliveTimeout, encryption, login, token, limits);
    }

    public Target withTls(TlsSettings replacement) {
        return new Target(endpoints, dialTimeout, keepAliveTime, keepAliveTimeout, replacement, login, token, limits);
    }

    public Target withTls(ClientConfig.Limits replacement) {
        return new Target(
                endpoints, dialTimeout, keepAliveTime, keepAliveTimeout, encryption, login, token, replacement);
    }

    /// Returns a copy whose limits for requests and responses are at most this size.
    public Target withMaxMessageBytes(int bytes) {
        var lowerLimits =
                new ClientConfig.Limits(Math.min(bytes, limits.sendBytes()), Math.min(bytes, limits.receiveBytes()));
        return new Target(
                endpoints, dialTimeout, keepAliveTime, keepAliveTimeout, encryption, login, token, lowerLimits);
    }

    /// Returns a copy with these credentials, or none if null, and without a token.
    public Target withLogin(TransportConfig.@Nullable Login replacement) {
        return new Target(endpoints, dialTimeout, keepAliveTime, keepAliveTimeout, encryption, replacement, "", limits);
    }

    Map<String, String> metadata() {
        return token.isEmpty() ? Map.of() : Map.of("token", token);
    }
}
