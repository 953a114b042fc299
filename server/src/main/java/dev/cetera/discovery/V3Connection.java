package dev.cetera.discovery;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.Settings;
import dev.cetera.discovery.Registry.UnavailableException;
import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.endpoint.Ipv6Zones;
import dev.cetera.endpoint.TlsContexts;
import dev.cetera.golang.GoCaBundles;
import dev.cetera.logs.Log;
import dev.cetera.net.EventLoops;
import dev.cetera.rpc.MetadataKeys;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Sends requests to a v3 discovery service, with the TLS settings, credentials and timeouts of the `--discovery-*`
/// flags. It stays with one endpoint until that is unavailable, and then repeats the request on the next, so every
/// request must be idempotent. Confined to one thread.
final class V3Connection implements AutoCloseable {
    private static final Log LOG = Log.of("discovery");
    /// The errors that a new auth token may resolve. Some releases deny a watch whose token has expired.
    private static final List<Refusal> STALE_TOKEN_ERRORS = List.of(
            Refusal.INVALID_TOKEN,
            Refusal.USER_EMPTY,
            Refusal.OLD_AUTH_REVISION,
            Refusal.AUTH_STORE_REVISION_OLD,
            Refusal.PERMISSION_DENIED);

    /// The errors that may pass although their code is not `UNAVAILABLE`.
    private static final List<Refusal> TRANSIENT_ERRORS =
            List.of(Refusal.TOO_MANY_REQUESTS, Refusal.NOT_SUPPORTED_FOR_LEARNER);

    /// A blocking request that fails with a [StatusRuntimeException].
    @FunctionalInterface
    interface Request<T> {
        /// Sends the request on `channel`, which adds the auth token.
        ///
        /// @param deadline the end of the request timeout
        T send(Channel channel, Deadline deadline) throws InterruptedException;
    }

    /// An endpoint and its TLS context, which is null for plaintext.
    private record Target(EndpointAddress address, @Nullable SslContext tls) {}

    private final Settings settings;
    private final List<Target> targets = new ArrayList<>();
    private final EventLoops eventLoops;

    /// The index in `targets` of the endpoint in use.
    private int currentTarget;

    /// The channel to that endpoint; null until the next request opens it.
    private @Nullable ManagedChannel channel;

    /// The auth token on that channel: null before authentication, and empty if the service needs none.
    private @Nullable String token;

    /// Validates the flags and loads the TLS files, but does not connect.
    V3Connection(Settings settings) throws IOException {
        this.settings = settings;
        if (settings.get(MemberSetting.DISCOVERY_CERT).isEmpty()
                != settings.get(MemberSetting.DISCOVERY_KEY).isEmpty()) {
            throw new IOException("--discovery-cert and --discovery-key must be set together");
        }
        try {
            var texts = EndpointAddress.split(settings.get(MemberSetting.DISCOVERY_ENDPOINTS));
            for (var address : EndpointAddress.parseUsable(texts, error -> LOG.warning(error + "; ignoring it"))) {
                targets.add(new Target(address, tls(settings, address)));
            }
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
        if (targets.isEmpty()) {
            throw new IOException("--discovery-endpoints names no endpoint");
        }
        eventLoops = EventLoops.create();
    }

    /// Returns null for plaintext. The schemes `http`, `https` and `unixs` decide; otherwise any TLS flag selects
    /// TLS. The files are loaded in either case, so that a wrong path is reported.
    private static @Nullable SslContext tls(Settings settings, EndpointAddress address) {
        var caFile = path(settings.get(MemberSetting.DISCOVERY_CACERT));
        var certificate = path(settings.get(MemberSetting.DISCOVERY_CERT));
        boolean skipVerify = settings.get(MemberSetting.DISCOVERY_INSECURE_SKIP_TLS_VERIFY);
        boolean hasTlsFlags = caFile != null
                || certificate != null
                || skipVerify
                || !settings.get(MemberSetting.DISCOVERY_INSECURE_TRANSPORT);
        if (!hasTlsFlags && !address.secure()) {
            return null;
        }
        var context = GoCaBundles.context(
                caFile,
                certificate,
                path(settings.get(MemberSetting.DISCOVERY_KEY)),
                skipVerify ? TlsContexts.Checks.NONE : TlsContexts.Checks.ALL,
                address.isSocketFile() ? address.authority() : Ipv6Zones.withoutZone(address.host()));
        if (address.cleartext()) {
            return null;
        }
        var protocols = new ApplicationProtocolConfig(
                ApplicationProtocolConfig.Protocol.ALPN,
                ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                List.of("h2"));
        return new JdkSslContext(
                context, true, null, IdentityCipherSuiteFilter.INSTANCE, protocols, ClientAuth.NONE, null, false);
    }

    private static @Nullable Path path(String flag) {
        return flag.isEmpty() ? null : Path.of(flag);
    }

    /// Returns the endpoints as the operator wrote them.
    List<String> endpoints() {
        return targets.stream().map(target -> target.address().text()).toList();
    }

    /// Sends a request, and tries each endpoint at most once.
    ///
    /// @throws UnavailableException if no endpoint can serve it now
    /// @throws IOException if the service rejects it
    <T> T call(Request<T> request) throws IOException, InterruptedException {
        var reasons = new ArrayList<String>();
        while (reasons.size() < targets.size()) {
            try {
                return sendAuthenticated(request);
            } catch (StatusRuntimeException e) {
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
                var status = e.getStatus();
                if (!isTransient(status)) {
                    throw new IOException(reason(status), e);
                }
                reasons.add(targets.get(currentTarget).address().text() + ": " + reason(status));
                disconnect();
                currentTarget = (currentTarget + 1) % targets.size();
            }
        }
        throw new UnavailableException(String.join("; ", reasons));
    }

    /// gRPC reports a connection that closes during a write as `UNKNOWN`, and a stream that a stopping member
    /// resets as `CANCELLED`.
    private static boolean isTransient(Status status) {
        return switch (status.getCode()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED -> true;
            case UNKNOWN -> status.getCause() instanceof IOException;
            default -> isOneOf(status, TRANSIENT_ERRORS);
        };
    }

    private static boolean isOneOf(Status status, List<Refusal> errors) {
        return errors.stream().anyMatch(error -> error.text().equals(status.getDescription()));
    }

    private static String reason(Status status) {
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
            return "context deadline exceeded";
        }
        var description = status.getDescription();
        var cause = status.getCause();
        // Netty's pipeline follows on further lines.
        var text = description == null ? "" : description.lines().findFirst().orElse("");
        return (text.isEmpty() ? status.getCode().name() : text) + (cause == null ? "" : ": " + cause.getMessage());
    }

    /// Sends a request to the current endpoint, and once more with a new token if the token has expired.
    private <T> T sendAuthenticated(Request<T> request) throws InterruptedException {
        var connectedChannel = connect();
        try {
            return request.send(withToken(connectedChannel), deadline());
        } catch (StatusRuntimeException e) {
            if (!isOneOf(e.getStatus(), STALE_TOKEN_ERRORS)) {
                throw e;
            }
            token = null;
            return request.send(withToken(connectedChannel), deadline());
        }
    }

    private Deadline deadline() {
        return Deadline.after(settings.positiveNanos(MemberSetting.DISCOVERY_REQUEST_TIMEOUT), TimeUnit.NANOSECONDS);
    }

    private Channel withToken(Channel connectedChannel) {
        if (token == null) {
            token = authenticate(connectedChannel);
        }
        var headers = new Metadata();
        if (!token.isEmpty()) {
            headers.put(MetadataKeys.TOKEN, token);
        }
        return ClientInterceptors.intercept(connectedChannel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private String authenticate(Channel connectedChannel) {
        var user = settings.get(MemberSetting.DISCOVERY_USER);
        if (user.isEmpty()) {
            return "";
        }
        var request = AuthenticateRequest.newBuilder()
                .setName(user)
                .setPassword(settings.get(MemberSetting.DISCOVERY_PASSWORD))
                .build();
        try {
            return AuthGrpc.newBlockingStub(connectedChannel)
                    .withDeadline(deadline())
                    .authenticate(request)
                    .getToken();
        } catch (StatusRuntimeException e) {
            if (Refusal.AUTH_NOT_ENABLED.text().equals(e.getStatus().getDescription())) {
                return "";
            }
            throw e;
        }
    }

    /// Waits up to the dial timeout for the connection to succeed or fail. A request on a failed channel reports
    /// the reason.
    private ManagedChannel connect() throws InterruptedException {
        if (channel == null) {
            channel = open(targets.get(currentTarget));
        }
        var openChannel = channel;
        var deadline =
                Deadline.after(settings.positiveNanos(MemberSetting.DISCOVERY_DIAL_TIMEOUT), TimeUnit.NANOSECONDS);
        var state = openChannel.getState(true);
        while (state == ConnectivityState.IDLE || state == ConnectivityState.CONNECTING) {
            var stateChanged = new CountDownLatch(1);
            openChannel.notifyWhenStateChanged(state, stateChanged::countDown);
            if (!stateChanged.await(deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS)) {
                throw Status.DEADLINE_EXCEEDED.asRuntimeException();
            }
            state = openChannel.getState(true);
        }
        return openChannel;
    }

    private ManagedChannel open(Target target) {
        var builder = builder(target.address());
        var tls = target.tls();
        return (tls == null ? builder.usePlaintext() : builder.sslContext(tls))
                .overrideAuthority(target.address().authority())
                .eventLoopGroup(eventLoops.peerLoops())
                .keepAliveTime(settings.positiveNanos(MemberSetting.DISCOVERY_KEEPALIVE_TIME), TimeUnit.NANOSECONDS)
                .keepAliveTimeout(
                        settings.positiveNanos(MemberSetting.DISCOVERY_KEEPALIVE_TIMEOUT), TimeUnit.NANOSECONDS)
                .maxInboundMessageSize(Registry.MAX_RESPONSE_BYTES)
                .disableServiceConfigLookUp()
                .build();
    }

    private NettyChannelBuilder builder(EndpointAddress address) {
        if (address.isSocketFile()) {
            return NettyChannelBuilder.forAddress(eventLoops.unixAddress(address.host()))
                    .channelType(eventLoops.outgoingUnixChannelType());
        }
        if (URI.create("//" + address.authority()).getHost() != null) {
            return NettyChannelBuilder.forAddress(Ipv6Zones.withNumericZone(address.host()), address.port())
                    .channelType(eventLoops.outgoingChannelType());
        }
        // gRPC cannot resolve host names with an underscore, which Docker Compose assigns.
        var resolved = new InetSocketAddress(address.host(), address.port());
        if (resolved.isUnresolved()) {
            throw Status.UNAVAILABLE.withDescription("no such host").asRuntimeException();
        }
        return NettyChannelBuilder.forAddress(resolved.getAddress().getHostAddress(), address.port())
                .channelType(eventLoops.outgoingChannelType());
    }

    /// Waits for the channel to terminate, because gRPC logs a panic if its event loop stops first.
    private void disconnect() throws InterruptedException {
        var oldChannel = channel;
        channel = null;
        token = null;
        if (oldChannel != null) {
            var _ = oldChannel.shutdownNow().awaitTermination(1, TimeUnit.SECONDS);
        }
    }

    @Override
    public void close() {
        try {
            disconnect();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            eventLoops.close();
        }
    }
}
