package dev.cetera.spring;

import dev.cetera.client.Client;
import dev.cetera.client.ClientBuilder;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/// The `cetera.*` properties. Immutable.
///
/// @param endpoints Client URLs of the members.
/// @param username User to log in as.
/// @param password Password of the user.
/// @param timeout Deadline of each request; 0 for none.
/// @param dialTimeout Deadline of the login at startup, and of connecting for a configuration import.
/// @param syncInterval Interval at which the endpoints are refreshed from the member list; 0 for never.
/// @param healthTimeout Deadline of the health check.
/// @param tls PEM files for https endpoints.
@ConfigurationProperties(CeteraProperties.PREFIX)
public record CeteraProperties(
        @DefaultValue List<String> endpoints,
        @Nullable String username,
        @Nullable String password,
        @DefaultValue("10s") Duration timeout,
        @DefaultValue("5s") Duration dialTimeout,
        @DefaultValue("0s") Duration syncInterval,
        @DefaultValue("2s") Duration healthTimeout,
        @Nullable Tls tls) {
    static final String PREFIX = "cetera";

    /// Treats empty credentials and empty TLS settings as not set. A named user may have an empty password.
    public CeteraProperties {
        username = emptyToNull(username);
        password = username == null ? emptyToNull(password) : password;
        tls = new Tls(null, null, null, null).equals(tls) ? null : tls;
    }

    /// A placeholder such as `${VARIABLE:}` yields an empty value.
    private static @Nullable String emptyToNull(@Nullable String value) {
        return value == null || value.isBlank() ? null : value;
    }

    /// The `cetera.tls.*` properties. A file is a path, or a `classpath:` or `file:` location. Files outside a jar
    /// are reloaded when they change.
    ///
    /// @param trustedCa File of the trusted CA certificates. The default is the JDK's trust store.
    /// @param certificate File of the client certificate.
    /// @param key File of the client certificate's private key.
    /// @param serverName Name to verify in the members' certificates, if not the endpoint's host.
    public record Tls(
            @Nullable String trustedCa,
            @Nullable String certificate,
            @Nullable String key,
            @Nullable String serverName) {
        /// Treats empty values as not set.
        public Tls {
            trustedCa = emptyToNull(trustedCa);
            certificate = emptyToNull(certificate);
            key = emptyToNull(key);
            serverName = emptyToNull(serverName);
        }

        private dev.cetera.client.Tls settings() {
            var tls = trustedCa == null
                    ? dev.cetera.client.Tls.system()
                    : dev.cetera.client.Tls.trusting(ResourcePaths.resolve("cetera.tls.trusted-ca", trustedCa));
            if (certificate != null && key != null) {
                tls = tls.withCertificate(
                        ResourcePaths.resolve("cetera.tls.certificate", certificate),
                        ResourcePaths.resolve("cetera.tls.key", key));
            } else if (certificate != null || key != null) {
                throw new IllegalArgumentException("cetera.tls.certificate and cetera.tls.key must be set together");
            }
            return serverName == null ? tls : tls.withServerName(serverName);
        }
    }

    /// Returns a client builder with these settings.
    ///
    /// @throws IllegalArgumentException if a required property or a class path resource is missing
    public ClientBuilder toBuilder() {
        if (endpoints.isEmpty()) {
            throw new IllegalArgumentException("cetera.endpoints is not set; expected the members' client URLs");
        }
        var builder = Client.builder()
                .endpoints(endpoints)
                .timeout(timeout)
                .dialTimeout(dialTimeout)
                .syncInterval(syncInterval);
        if (username != null && password != null) {
            builder.login(username, password);
        } else if (username != null || password != null) {
            throw new IllegalArgumentException("cetera.username and cetera.password must be set together");
        }
        return tls == null ? builder : builder.tls(tls.settings());
    }

    /// Omits the password.
    @Override
    public String toString() {
        return "CeteraProperties[endpoints=" + endpoints + ", username=" + username + "]";
    }
}
