package dev.cetera.client.transport;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// The configuration of a [Transport].
///
/// @param security the TLS settings for the endpoints in `scope`. Null means plaintext, except that endpoints whose
///     scheme requires TLS are verified against Java's default trust store
/// @param serverName the name that server certificates must be valid for; null for each endpoint's own host
/// @param login the credentials; null to send requests without a token
/// @param probeInterval how long a connection with open calls may be idle before a keepalive probe is sent
/// @param probeTimeout how long to wait for the response to a probe
/// @param metadata evaluated for each attempt and sent with the request
public record TransportConfig(
        List<EndpointAddress> endpoints,
        @Nullable SSLContext security,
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

    /// Which endpoints have `security`.
    public enum Scope {
        ALL,
        /// Those whose scheme is `http` have cleartext.
        ALL_BUT_HTTP
    }

    /// Who logs in.
    public record Login(String user, String password) {}

    /// Which connections are asked for signs of life.
    public enum Probing {
        NONE,
        WITH_OPEN_CALLS,
        ALL
    }

    /// Is told of every call that ended; must return at once.
    public interface Observer {
        /// A call has ended.
        ///
        /// @param code gRPC's name of the outcome
        /// @param attempts 0 if none got as far as an endpoint
        void ended(String method, String endpoint, String code, long nanos, int attempts);
    }
}
