package dev.cetera.ctl.rpc;

import dev.cetera.client.Client;
import dev.cetera.client.ClientBuilder;
import dev.cetera.client.ClientConfig;
import dev.cetera.client.Tls;
import dev.cetera.client.call.TransportConfig;
import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.endpoint.TlsContexts;
import dev.cetera.golang.GoCaBundles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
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
        Encryption encryption,
        TransportConfig.@Nullable Login login,
        String token,
        ClientConfig.Limits limits) {
    public Target {
        endpoints = List.copyOf(endpoints);
    }

    /// The TLS settings.
    ///
    /// @param wanted whether endpoints without a scheme also use TLS
    /// @param serverName the name to verify server certificates against; null for each endpoint's host name
    public record Encryption(
            @Nullable Path authorities,
            @Nullable Path certificate,
            @Nullable Path key,
            @Nullable String serverName,
            TlsMode wanted,
            Checks checks) {}

    /// Which connections use TLS. An endpoint's explicit `http://` or `https://` scheme always takes precedence.
    public enum TlsMode {
        UNLESS_HTTP,
        FOR_HTTPS
    }

    /// Whether server certificates are verified.
    public enum Checks {
        ALL,
        NONE
    }

    /// Returns a client for this target, authenticated if there are credentials.
    public Client client() {
        return builder().connect();
    }

    /// Returns a connected client, or fails if connecting takes longer than `limit`.
    public Client connected(Duration limit) {
        return builder().dialTimeout(limit).waitUntilConnected().connect();
    }

    private ClientBuilder builder() {
        Preloader.transport();
        var builder = Client.builder()
                .endpoints(endpoints)
                .dialTimeout(dialTimeout)
                .keepAlive(keepAliveTime, keepAliveTimeout)
                .maxSendBytes(limits.sendBytes())
                .maxReceiveBytes(limits.receiveBytes())
                .metadata(this::metadata);
        var security = security();
        if (security != null) {
            var tls = Tls.of(security).exceptForHttp();
            builder.tls(encryption.serverName() == null ? tls : tls.withServerName(encryption.serverName()));
        }
        if (login != null) {
            builder.login(login.user(), login.password());
        }
        return builder;
    }

    /// Returns the TLS context, or null for cleartext. If any endpoint requires TLS, it applies to all except
    /// `http://` endpoints.
    public @Nullable SSLContext security() {
        boolean wanted = encryption.wanted() == TlsMode.UNLESS_HTTP
                || endpoints.stream().map(EndpointAddress::parse).anyMatch(EndpointAddress::secure);
        if (!wanted) {
            return null;
        }
        Preloader.tls();
        var checks = encryption.checks() == Checks.ALL ? TlsContexts.Checks.ALL : TlsContexts.Checks.NONE;
        var authorities = encryption.authorities() == null ? systemAuthorities() : encryption.authorities();
        return TlsContexts.context(authorities, encryption.certificate(), encryption.key(), checks);
    }

    /// Returns the system's CA bundle if Java has no trust store, as in the packages; otherwise null.
    public static @Nullable Path systemAuthorities() {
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

    public Target at(List<String> others) {
        return new Target(others, dialTimeout, keepAliveTime, keepAliveTimeout, encryption, login, token, limits);
    }

    public Target with(Encryption other) {
        return new Target(endpoints, dialTimeout, keepAliveTime, keepAliveTimeout, other, login, token, limits);
    }

    public Target with(ClientConfig.Limits other) {
        return new Target(endpoints, dialTimeout, keepAliveTime, keepAliveTimeout, encryption, login, token, other);
    }

    /// Returns a copy whose limits for requests and responses are at most this size.
    public Target limitedTo(int bytes) {
        var lower =
                new ClientConfig.Limits(Math.min(bytes, limits.sendBytes()), Math.min(bytes, limits.receiveBytes()));
        return new Target(endpoints, dialTimeout, keepAliveTime, keepAliveTimeout, encryption, login, token, lower);
    }

    /// Returns a copy with these credentials, or none if null, and without a token.
    public Target as(TransportConfig.@Nullable Login other) {
        return new Target(endpoints, dialTimeout, keepAliveTime, keepAliveTimeout, encryption, other, "", limits);
    }

    Map<String, String> metadata() {
        return token.isEmpty() ? Map.of() : Map.of("token", token);
    }
}
