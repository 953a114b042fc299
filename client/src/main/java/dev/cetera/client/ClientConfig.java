package dev.cetera.client;

import dev.cetera.endpoint.EndpointAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// The configuration of a [Client]. Create it with [Client#builder], which supplies the defaults.
///
/// @param endpoints each as `host:port`, optionally prefixed with `http://`, `https://`, `unix://`, `unixs://` or
///     `dns:///`. An empty host is the local host. An element may hold several endpoints, separated by commas,
///     or none
/// @param login the credentials; empty for unauthenticated requests
/// @param tls the TLS settings for all endpoints in their scope. If empty, endpoints with a TLS scheme use TLS with the
///     JVM's trusted CAs, and all endpoints do if the first one has a TLS scheme; the rest use plaintext
/// @param dialTimeout how long connecting and authenticating may take before [Client#connect] fails
/// @param dialing whether [Client#connect] blocks until an endpoint is connected
/// @param keepAlive how an unresponsive member is detected
/// @param limits the message size limits
/// @param clusters which cluster versions are accepted
/// @param syncInterval how often the endpoints are replaced with the members' advertised client URLs; zero for never
/// @param timeout the timeout of each request unless a view overrides it; zero for none
/// @param metadata supplies gRPC metadata, and is called for every attempt of every request. If it throws, the request
///     fails as if no member were reachable
/// @param observer notified of each completed request
/// @param executor runs the callbacks of each [WatchListener], [LeaseListener] and
///     [java.util.concurrent.ChunkedResponse.Subscriber]. If it is empty or rejects a task, the client's own threads
/// run them.
///     Those threads also run everything else, including dependents of futures and the callbacks of views and
///     elections, so requests and lease renewals proceed however busy the executor is. Code on them may block, because
///     the pool always adds another thread
public record ClientConfig(
        List<String> endpoints,
        Optional<Login> login,
        Optional<Tls> tls,
        Duration dialTimeout,
        Dialing dialing,
        KeepAliveConfig keepAlive,
        Limits limits,
        Clusters clusters,
        Duration syncInterval,
        Duration timeout,
        Supplier<Map<String, String>> metadata,
        Observer observer,
        Optional<Executor> executor) {

    /// The credentials of an etcd user.
    public record Login(String user, String password) {
        @Override
        public String toString() {
            return user;
        }
    }

    /// Whether [Client#connect] waits for a connection.
    public enum Dialing {
        IN_BACKGROUND,
        UNTIL_CONNECTED
    }

    /// Which cluster versions the client accepts.
    public enum Clusters {
        ANY,
        /// Rejects clusters older than 3.2.
        SUPPORTED
    }

    /// Connection keep-alive settings. A connection that has been silent for `interval` is probed, and is closed if no
    /// response arrives within `timeout`.
    public record KeepAliveConfig(Duration interval, Duration timeout, Asks asks) {
        /// Which connections are probed. `ALWAYS` corresponds to etcd's `PermitWithoutStream`.
        public enum Asks {
            NEVER,
            WITH_OPEN_CALLS,
            ALWAYS
        }
    }

    /// The maximum message sizes in bytes. The send limit must not exceed the receive limit.
    public record Limits(int sendBytes, int receiveBytes) {
        /// The default send limit, 2 MiB.
        public static final int DEFAULT_SEND_BYTES = 2 << 20;

        public Limits {
            if (sendBytes <= 0 || receiveBytes <= 0) {
                throw new IllegalArgumentException(
                        "message size limits must be positive: send " + sendBytes + ", receive " + receiveBytes);
            }
            if (sendBytes > receiveBytes) {
                throw new IllegalArgumentException("gRPC message recv limit (" + receiveBytes
                        + " bytes) must be greater than send limit (" + sendBytes + " bytes)");
            }
        }
    }

    /// A metrics callback, invoked for every completed request. It must not block.
    @FunctionalInterface
    public interface Observer {
        /// Called when a request has completed.
        ///
        /// @param method the full gRPC method name, such as `etcdserverpb.KV/Range`
        /// @param endpoint the endpoint of the last attempt; empty if there was none
        /// @param outcome `OK`, or the name of the gRPC status code
        /// @param attempts how many times the request was sent
        void ended(String method, String endpoint, String outcome, Duration elapsed, int attempts);
    }

    public ClientConfig {
        endpoints = splitEndpoints(endpoints);
    }

    /// Returns at least one endpoint. A blank element is skipped beside others, and malformed without them.
    static List<String> splitEndpoints(List<String> texts) {
        var endpoints = EndpointAddress.split(texts);
        if (!endpoints.isEmpty()) {
            return endpoints;
        }
        if (texts.stream().anyMatch(String::isBlank)) {
            throw new IllegalArgumentException("endpoint \"\" is not host:port");
        }
        throw new ClientException(ClientException.Reason.NO_ENDPOINTS);
    }
}
