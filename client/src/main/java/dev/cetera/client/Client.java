package dev.cetera.client;

import dev.cetera.client.call.CallSettings;
import dev.cetera.client.call.TransportConfig;
import dev.cetera.client.transport.ChainedFuture;
import dev.cetera.client.transport.Transport;
import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.endpoint.TlsContexts;
import io.grpc.CallOptions;
import io.grpc.Channel;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// A client for an etcd cluster. It is thread-safe and keeps one connection per endpoint, so one instance is enough for
/// a process.
///
/// ```java
/// try (var client = Client.builder()
///         .endpoints("https://a:2379", "https://b:2379", "https://c:2379")
///         .tls(Tls.trusting(Path.of("ca.pem")))
///         .login("app", "secret")
///         .connect()) {
///     client.kv().put("greeting", "hello");
/// }
/// ```
public final class Client implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("dev.cetera.client");

    private final ClientConfig config;
    private final ClientExecutor executor;
    private final boolean ownsExecutor;
    private final Transport transport;
    private final CallInvoker calls;
    /// Runs the application's listeners.
    private final Executor listenerExecutor;
    private final KV kv;
    private final Lease lease;
    private final KeepAliveManager keepAlives;
    private final Watch watch;
    /// The advertised client URLs that are not valid endpoints. Each is logged once.
    private final Set<String> invalidUrls = ConcurrentHashMap.newKeySet();

    /// Creates a client without waiting for a connection.
    ///
    /// @param pool the threads of the [ClientExecutor], which runs everything that [ClientConfig#executor] does not
    Client(ClientConfig config, Executor pool) {
        this(config, new ClientExecutor(pool), null, KeyPrefix.NONE);
    }

    /// @param shared the transport whose connections a namespaced client uses, or null to create one
    private Client(ClientConfig config, ClientExecutor executor, @Nullable Transport shared, KeyPrefix namespace) {
        this.config = config;
        this.executor = executor;
        this.ownsExecutor = shared == null;
        this.transport = shared == null ? new Transport(transportConfig(config, executor)) : shared.newScope();
        var timeout = config.timeout();
        var defaults = timeout.isZero() ? CallSettings.DEFAULTS : CallSettings.DEFAULTS.withTimeout(timeout);
        this.calls = new CallInvoker(transport, defaults, namespace);
        var streamInvoker = new CallInvoker(transport, CallSettings.DEFAULTS, namespace);
        this.kv = namespace.apply(KV.over(new RemoteKV(calls)));
        this.listenerExecutor = config.executor().orElse(Runnable::run);
        this.keepAlives = new KeepAliveManager(streamInvoker, listenerExecutor);
        this.lease = new Lease(calls, keepAlives);
        this.watch = new Watch(calls, listenerExecutor);
        transport.whenClosed(watch::close);
    }

    /// Connects to `endpoints` with default settings: no TLS configuration and no credentials.
    public static Client connect(String... endpoints) {
        return builder().endpoints(endpoints).connect();
    }

    /// Returns a builder with the default settings.
    public static ClientBuilder builder() {
        return new ClientBuilder();
    }

    /// Creates a client. Connections are established in the background unless the configuration says to wait. If
    /// credentials are configured, the client authenticates before this method returns.
    ///
    /// @throws DeadlineException if connecting or authenticating exceeds the dial timeout
    /// @throws EtcdException if authentication fails or the cluster is too old
    public static Client connect(ClientConfig config) {
        return connect(config, KeyPrefix.NONE);
    }

    private static Client connect(ClientConfig config, KeyPrefix namespace) {
        var client = new Client(config, new ClientExecutor(ClientExecutor.newCachedPool()), null, namespace);
        try {
            client.dial();
        } catch (RuntimeException | Error e) {
            client.close();
            throw e;
        }
        return client;
    }

    /// Returns the KV service.
    public KV kv() {
        return kv;
    }

    /// Returns the Watch service.
    public Watch watch() {
        return watch;
    }

    /// Lists the keys of a range and returns a local cache of them that a watch keeps up to date.
    public KeyView view(KeyRange keys) {
        return KeyView.open(kv, watch, keys);
    }

    /// Returns the Lease service.
    public Lease lease() {
        return lease;
    }

    /// Returns the Cluster service.
    public Cluster cluster() {
        return new Cluster(calls);
    }

    /// Returns the Maintenance service.
    public Maintenance maintenance() {
        return new Maintenance(calls);
    }

    /// Returns the Auth service.
    public Auth auth() {
        return new Auth(calls);
    }

    /// Returns the server-side Lock service. [dev.cetera.client.concurrency.Mutex] is the client-side equivalent and
    /// exposes more state.
    public LockService lock() {
        return new LockService(calls);
    }

    /// Returns the server-side Election service. [dev.cetera.client.concurrency.Election] is the client-side equivalent
    /// and exposes more state.
    public ElectionService election() {
        return new ElectionService(calls);
    }

    /// Returns the configuration that this client was created with.
    public ClientConfig config() {
        return config;
    }

    /// Returns the current endpoints, connected or not.
    public List<String> endpoints() {
        return transport.endpoints();
    }

    /// Returns the endpoints that are currently connected.
    public List<String> connectedEndpoints() {
        return transport.connectedEndpoints();
    }

    /// Replaces the endpoints. An endpoint that remains in the list keeps its connection.
    public void endpoints(List<String> endpoints) {
        transport.endpoints(ClientConfig.splitEndpoints(endpoints));
    }

    /// Replaces the endpoints with the client URLs that the members advertise. Skips URLs that are not valid endpoints,
    /// and learners, which reject most requests.
    public List<String> syncEndpoints() {
        return CallInvoker.await(syncEndpointsAsync());
    }

    /// Creates a client that authenticates as another user and has its own connections. It keeps the namespace.
    public Client as(String user, String password) {
        var otherConfig = new ClientConfig(
                endpoints(),
                Optional.of(new ClientConfig.Login(user, password)),
                config.tls(),
                config.dialTimeout(),
                config.dialing(),
                config.keepAlive(),
                config.limits(),
                config.clusters(),
                config.syncInterval(),
                config.timeout(),
                config.metadata(),
                config.observer(),
                config.executor());
        return connect(otherConfig, calls.namespace());
    }

    /// The same as [#namespaced(Key)].
    public Client namespaced(String prefix) {
        return namespaced(Key.of(prefix));
    }

    /// Returns a client that sees the keys below `prefix` as the whole keyspace, with its watches, views, recipes
    /// and the Lock and Election services. Leases, compaction, members and the permissions of [#auth] remain the
    /// cluster's.
    ///
    /// It shares this client's connections and endpoints, and closes with it. Closing it ends only its own calls,
    /// watches and keep-alives.
    ///
    /// @param prefix not empty; usually ends with a slash
    public Client namespaced(Key prefix) {
        return new Client(config, executor, transport, calls.namespace().plus(prefix));
    }

    /// Returns whether this client has been closed.
    public boolean isClosed() {
        return transport.isClosed();
    }

    /// Runs `task` after a delay on a client thread, where it may block. Closing the client runs it immediately.
    /// Intended for background work, such as that of the recipes.
    public void later(Runnable task, Duration delay) {
        transport.runAfterDelay(task, TimeUnit.NANOSECONDS.convert(delay));
    }

    /// Ends all calls, watches and keep-alives with a [ClosedException]. Leases are not revoked; they remain until they
    /// expire.
    @Override
    public void close() {
        keepAlives.close();
        watch.close();
        transport.close();
        if (ownsExecutor) {
            executor.release();
        }
    }

    /// Returns an invoker with this client's settings over an application-supplied channel.
    CallInvoker invokerFor(Channel channel, CallOptions options) {
        return new CallInvoker(transport.forChannel(channel, options), calls.settings(), calls.namespace());
    }

    Executor listenerExecutor() {
        return listenerExecutor;
    }

    private void dial() {
        if (config.dialing() == ClientConfig.Dialing.UNTIL_CONNECTED) {
            awaitWithinDialTimeout(transport.whenConnected(EtcdException::from));
        }
        if (config.login().isPresent()) {
            awaitWithinDialTimeout(transport.authenticate());
        }
        if (config.clusters() == ClientConfig.Clusters.SUPPORTED) {
            awaitWithinDialTimeout(checkVersions());
        }
        scheduleSync();
    }

    private <T extends @Nullable Object> void awaitWithinDialTimeout(CompletableFuture<T> future) {
        var dialTimeout = config.dialTimeout();
        try {
            if (dialTimeout.isZero()) {
                future.get();
            } else {
                future.get(dialTimeout.toNanos(), TimeUnit.NANOSECONDS);
            }
        } catch (TimeoutException e) {
            throw EtcdException.from(transport.deadlineFailure(null, false));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CanceledException(EtcdException.Fate.NOT_APPLIED);
        } catch (ExecutionException e) {
            var failure = Transport.failureOf(e);
            if (failure != null) {
                throw EtcdException.from(failure);
            }
            throw e.getCause() instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(e);
        }
    }

    /// Checks the members' versions. Fails if any is older than 3.2, or if no member responds.
    private CompletableFuture<?> checkVersions() {
        var statuses = endpoints().stream()
                .map(endpoint -> maintenance()
                        .within(config.dialTimeout().isZero() ? Duration.ofSeconds(5) : config.dialTimeout())
                        .async()
                        .status(endpoint)
                        .handle((status, failure) -> Optional.ofNullable(status)))
                .toList();
        return CompletableFuture.allOf(statuses.toArray(new CompletableFuture<?>[0]))
                .thenAccept(ignored -> {
                    var responses = statuses.stream()
                            .map(CompletableFuture::join)
                            .flatMap(Optional::stream)
                            .toList();
                    if (responses.isEmpty() || responses.stream().anyMatch(status -> isOldVersion(status.version()))) {
                        throw new ClientException(ClientException.Reason.OLD_CLUSTER)
                                .withUnreachableCause(transport.deadlineFailure(null, false));
                    }
                });
    }

    static boolean isOldVersion(String version) {
        var parts = version.split("\\.", 3);
        try {
            int major = Integer.parseInt(parts[0]);
            return major < 3 || (major == 3 && parts.length > 1 && Integer.parseInt(parts[1]) < 2);
        } catch (NumberFormatException e) {
            return false; // not an etcd version number
        }
    }

    private void scheduleSync() {
        var interval = config.syncInterval();
        if (!interval.isZero()) {
            var unused = transport.schedule(
                    () -> {
                        var unusedSync = syncEndpointsAsync().whenComplete((ignored, failure) -> scheduleSync());
                    },
                    interval.toNanos());
        }
    }

    private CompletableFuture<List<String>> syncEndpointsAsync() {
        return ChainedFuture.of(cluster().within(Duration.ofSeconds(5)).async().list(), response -> {
            var urls = response.members().stream()
                    .filter(member -> member.role() == Cluster.Role.VOTER)
                    .flatMap(member -> member.clientUrls().stream())
                    .filter(this::isEndpoint)
                    .toList();
            if (!urls.isEmpty()) {
                transport.endpoints(urls);
            }
            return urls;
        });
    }

    /// Returns whether an advertised URL is a valid endpoint. Members advertise whatever they were configured with,
    /// even port 0, and one invalid URL must not prevent the use of the others.
    private boolean isEndpoint(String url) {
        try {
            var unused = EndpointAddress.parseAdvertised(url);
            return true;
        } catch (IllegalArgumentException e) {
            if (invalidUrls.add(url)) {
                LOG.log(System.Logger.Level.WARNING, "ignoring an invalid advertised client URL: " + e.getMessage());
            }
            return false;
        }
    }

    private static TransportConfig transportConfig(ClientConfig config, Executor clientExecutor) {
        var addresses = config.endpoints().stream().map(EndpointAddress::parse).toList();
        var tls = config.tls().orElse(addresses.get(0).secure() ? Tls.system() : null);
        var keepAlive = config.keepAlive();
        return new TransportConfig(
                addresses,
                tls == null ? null : sslContext(tls),
                tls != null && tls.scope() == Tls.Scope.ALL_BUT_HTTP
                        ? TransportConfig.Scope.ALL_BUT_HTTP
                        : TransportConfig.Scope.ALL,
                tls == null ? null : tls.serverName().orElse(null),
                config.login()
                        .map(login -> new TransportConfig.Login(login.user(), login.password()))
                        .orElse(null),
                keepAlive.interval(),
                keepAlive.timeout(),
                switch (keepAlive.asks()) {
                    case NEVER -> TransportConfig.Probing.NONE;
                    case WITH_OPEN_CALLS -> TransportConfig.Probing.WITH_OPEN_CALLS;
                    case ALWAYS -> TransportConfig.Probing.ALL;
                },
                config.limits().sendBytes(),
                config.limits().receiveBytes(),
                clientExecutor,
                config.metadata(),
                (method, endpoint, code, nanos, attempts) -> SerialExecutor.runLoggingErrors(
                        () -> config.observer().ended(method, endpoint, code, Duration.ofNanos(nanos), attempts)));
    }

    private static SSLContext sslContext(Tls tls) {
        return tls.context()
                .orElseGet(() -> TlsContexts.context(
                        tls.authorities().orElse(null),
                        tls.certificate().orElse(null),
                        tls.key().orElse(null),
                        tls.verification() == Tls.Verification.NONE
                                ? TlsContexts.Checks.NONE
                                : TlsContexts.Checks.ALL));
    }
}
