package dev.cetera.client.call;

import dev.cetera.endpoint.EndpointAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// The configuration of all connections of one client.
///
/// @param sslContext the TLS settings for the endpoints in `scope`. Null means plaintext, except that endpoints whose
///     scheme requires TLS are verified against Java's default trust store
/// @param serverName the name that server certificates must be valid for; null for each endpoint's own host
/// @param login the credentials; null to send requests without a token
/// @param probeInterval how long a connection with open calls may be idle before a keepalive probe is sent
/// @param probeTimeout how long to wait for the response to a probe
/// @param metadata evaluated for each attempt and sent with the request
public record TransportConfig(
        List<EndpointAddress> endpoints,
        @Nullable SSLContext sslContext,
        Scope scope,
        @Nullable String serverName,
        @Nullable Login login,
        Duration probeInterval,
        Duration probeTimeout,
        Probing probing,
        int maxSendBytes,
        int maxReceiveBytes,
        Executor executor,
        Supplier<Map<String, String>> metadata,
        Observer observer) {

    /// The endpoints that the TLS settings apply to.
    public enum Scope {
        ALL,
        /// Endpoints with the scheme `http` use plaintext.
        ALL_BUT_HTTP
    }

    /// The credentials of an etcd user.
    public record Login(String user, String password) {}

    /// Which connections get keepalive probes.
    public enum Probing {
        NONE,
        WITH_OPEN_CALLS,
        ALL
    }

    /// A callback for completed unary calls. It must not block.
    public interface Observer {
        /// Called when a call has completed.
        ///
        /// @param code the name of the gRPC status code
        /// @param attempts how many times the request was sent; 0 if it never was
        void onCallCompleted(String method, String endpoint, String code, long elapsedNanos, int attempts);
    }
}
