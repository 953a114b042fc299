package dev.cetera.client;

import dev.cetera.endpoint.SrvRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Builds a [ClientConfig], or a [Client] from it. Not thread-safe: confine it to the thread that builds.
public final class ClientBuilder {
    private List<String> endpoints = List.of();
    private Optional<ClientConfig.Login> login = Optional.empty();
    private Optional<Tls> tls = Optional.empty();
    private Duration dialTimeout = Duration.ofSeconds(5);
    private ClientConfig.Dialing dialing = ClientConfig.Dialing.IN_BACKGROUND;
    private ClientConfig.KeepAliveConfig keepAlive = new ClientConfig.KeepAliveConfig(
            Duration.ofSeconds(5), Duration.ofSeconds(3), ClientConfig.KeepAliveConfig.Asks.WITH_OPEN_CALLS);
    private int maxSendBytes = ClientConfig.Limits.DEFAULT_SEND_BYTES;
    private int maxReceiveBytes = Integer.MAX_VALUE;
    private ClientConfig.Clusters clusters = ClientConfig.Clusters.ANY;
    private Duration syncInterval = Duration.ZERO;
    private Duration timeout = Duration.ZERO;
    private Supplier<Map<String, String>> metadata = Map::of;
    private ClientConfig.Observer observer = (method, endpoint, outcome, elapsed, attempts) -> {};
    private Optional<Executor> executor = Optional.empty();

    ClientBuilder() {}

    /// Sets the endpoints; see [ClientConfig] for their syntax.
    public ClientBuilder endpoints(String... urls) {
        return endpoints(List.of(urls));
    }

    /// Sets the endpoints; see [ClientConfig] for their syntax.
    public ClientBuilder endpoints(List<String> urls) {
        endpoints = List.copyOf(urls);
        return this;
    }

    /// Discovers the endpoints from the DNS SRV records of `domain`: `_etcd-client-ssl._tcp` for TLS and
    /// `_etcd-client._tcp` for plaintext.
    ///
    /// @throws IllegalArgumentException if there are no such records
    public ClientBuilder endpointsOf(String domain) {
        return endpointsOf(domain, "");
    }

    /// Like [#endpointsOf(String)] for one of several clusters in a domain: `-serviceName` is appended to the service
    /// of each record, as in `_etcd-client-ssl-NAME._tcp`.
    public ClientBuilder endpointsOf(String domain, String serviceName) {
        try {
            return endpoints(SrvRecord.clients(domain, serviceName).stream()
                    .map(record -> record.url().toLowerCase(Locale.ROOT))
                    .toList());
        } catch (IOException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /// Sets the credentials with which the client authenticates.
    public ClientBuilder login(String user, String password) {
        login = Optional.of(new ClientConfig.Login(user, password));
        return this;
    }

    /// Sets the TLS settings.
    public ClientBuilder tls(Tls settings) {
        tls = Optional.of(settings);
        return this;
    }

    /// Sets the timeout for connecting and authenticating; 5 s by default. Exceeding it causes a [DeadlineException].
    public ClientBuilder dialTimeout(Duration duration) {
        dialTimeout = duration;
        return this;
    }

    /// Makes [Client#connect] block until at least one endpoint is connected.
    public ClientBuilder waitUntilConnected() {
        dialing = ClientConfig.Dialing.UNTIL_CONNECTED;
        return this;
    }

    /// Sets how long a connection may be silent before it is probed, and the timeout of the probe. The defaults are 5 s
    /// and 3 s, and only connections with open calls are probed.
    public ClientBuilder keepAlive(Duration interval, Duration probeTimeout) {
        keepAlive = new ClientConfig.KeepAliveConfig(interval, probeTimeout, keepAlive.asks());
        return this;
    }

    /// Sets which connections are probed; by default, those with open calls.
    public ClientBuilder keepAliveAsks(ClientConfig.KeepAliveConfig.Asks policy) {
        keepAlive = new ClientConfig.KeepAliveConfig(keepAlive.interval(), keepAlive.timeout(), policy);
        return this;
    }

    /// Sets the maximum request size. The default is 2 MiB, which is what etcd accepts by default.
    public ClientBuilder maxSendBytes(int bytes) {
        maxSendBytes = bytes;
        return this;
    }

    /// Sets the maximum response size; unlimited by default.
    public ClientBuilder maxReceiveBytes(int bytes) {
        maxReceiveBytes = bytes;
        return this;
    }

    /// Rejects clusters older than 3.2.
    public ClientBuilder rejectOldCluster() {
        clusters = ClientConfig.Clusters.SUPPORTED;
        return this;
    }

    /// Sets the interval at which the endpoints are replaced with the members' advertised client URLs.
    public ClientBuilder syncInterval(Duration interval) {
        syncInterval = interval;
        return this;
    }

    /// Sets the default timeout of every request; none by default. [KV#within] overrides it for a view.
    public ClientBuilder timeout(Duration duration) {
        timeout = duration;
        return this;
    }

    /// Sets the supplier of gRPC metadata, which is called for every attempt of every request.
    public ClientBuilder metadata(Supplier<Map<String, String>> supplier) {
        metadata = supplier;
        return this;
    }

    /// Sets the metrics callback for completed requests.
    public ClientBuilder observer(ClientConfig.Observer callback) {
        observer = callback;
        return this;
    }

    /// Sets the executor for watch and lease listeners. Everything else runs on the client's own threads.
    public ClientBuilder executor(Executor listenerExecutor) {
        executor = Optional.of(listenerExecutor);
        return this;
    }

    /// Builds the configuration without connecting.
    public ClientConfig config() {
        return new ClientConfig(
                endpoints,
                login,
                tls,
                dialTimeout,
                dialing,
                keepAlive,
                new ClientConfig.Limits(maxSendBytes, maxReceiveBytes),
                clusters,
                syncInterval,
                timeout,
                metadata,
                observer,
                executor);
    }

    /// Builds the configuration and creates a client from it; see [Client#connect(ClientConfig)].
    public Client connect() {
        return Client.connect(config());
    }
}
