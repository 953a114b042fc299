package dev.cetera.proxy.grpc;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.MemberListResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.client.call.CallSettings;
import dev.cetera.client.call.TransportConfig;
import dev.cetera.client.raw.RawClient;
import dev.cetera.config.ProxySetting;
import dev.cetera.config.Settings;
import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.endpoint.TlsContexts;
import dev.cetera.golang.GoCaBundles;
import dev.cetera.golang.GoJson;
import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.heap.HeapPool;
import dev.cetera.http.Response;
import dev.cetera.logs.Log;
import dev.cetera.proxy.grpc.call.Spool;
import dev.cetera.proxy.grpc.call.Upstream;
import dev.cetera.tls.CommonName;
import dev.cetera.tls.TlsException;
import io.grpc.Status;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// The proxy's connections to the members: their TLS, the endpoint list and the health check. Thread-safe.
final class MemberConnections implements AutoCloseable {
    private static final Log LOG = Log.of("proxy/grpcproxy");
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(5);
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);
    private static final CallSettings SYNC_SETTINGS = CallSettings.DEFAULTS.withTimeout(Duration.ofSeconds(5));
    private static final CallSettings HEALTH_SETTINGS =
            CallSettings.DEFAULTS.withTimeout(Duration.ofSeconds(1)).withMetadata("hasleader", "true");
    private static final RangeRequest HEALTH_READ = RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("a"))
            .setCountOnly(true)
            .build();

    /// Errors that count as healthy: a member that has a leader and rejects the proxy's own identity still serves
    /// clients that present a token.
    private static final Set<String> HEALTHY_ERRORS =
            Set.of(Refusal.PERMISSION_DENIED.text(), Refusal.USER_EMPTY.text());

    final Upstream upstream;
    final Spool spool;

    private final RawClient client;
    private final boolean encrypted;

    /// Runs the transport's callbacks, none of which blocks.
    private final ForkJoinPool callbackPool = new ForkJoinPool(
            Runtime.getRuntime().availableProcessors(), ForkJoinPool.defaultForkJoinWorkerThreadFactory, null, true);

    /// @throws IllegalArgumentException if an endpoint or a TLS file is invalid
    MemberConnections(Settings flags, List<String> endpoints, int maxSendBytes, HeapPool heapPool) {
        var probeInterval = flags.get(ProxySetting.DIAL_KEEPALIVE_TIME);
        long maxReceiveBytes = flags.get(ProxySetting.MAX_RECV_BYTES) == 0
                ? Integer.MAX_VALUE
                : flags.get(ProxySetting.MAX_RECV_BYTES);
        var tls = tls(flags, endpoints);
        encrypted = tls != null;
        spool = Spool.create(maxReceiveBytes, heapPool);
        client = new RawClient(
                new TransportConfig(
                        endpoints.stream().map(EndpointAddress::parse).toList(),
                        tls,
                        TransportConfig.Scope.ALL_BUT_HTTP,
                        null,
                        null,
                        probeInterval.isZero() ? PROBE_INTERVAL : probeInterval,
                        probeInterval.isZero()
                                ? PROBE_TIMEOUT
                                : Duration.ofNanos(flags.positiveNanos(ProxySetting.DIAL_KEEPALIVE_TIMEOUT)),
                        flags.get(ProxySetting.PERMIT_WITHOUT_STREAM)
                                ? TransportConfig.Probing.ALL
                                : TransportConfig.Probing.WITH_OPEN_CALLS,
                        maxSendBytes,
                        (int) Math.min(maxReceiveBytes, HeapPlan.CURRENT.guaranteedBytes(Budget.PROXY_RESPONSE)),
                        callbackPool,
                        Map::of,
                        (_, _, _, _, _) -> {}),
                spool);
        upstream = new Upstream(client);
        var syncInterval = flags.get(ProxySetting.ENDPOINTS_AUTO_SYNC_INTERVAL);
        if (syncInterval.isPositive()) {
            client.schedulePeriodic(syncInterval, this::syncEndpoints);
        }
    }

    /// Rejects a certificate with a common name. Members use it as the user of every call without a token, so all
    /// clients would get that user's roles.
    private static void requireNoCommonName(String file) {
        String name;
        try {
            name = CommonName.ofFile(file);
        } catch (TlsException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        if (!name.isEmpty()) {
            throw new IllegalArgumentException("cert has non empty Common Name (" + name + "): " + file);
        }
    }

    private static @Nullable SSLContext tls(Settings flags, List<String> endpoints) {
        var caFile = path(flags.get(ProxySetting.CACERT));
        var certificate = path(flags.get(ProxySetting.CERT));
        boolean skipVerify = flags.get(ProxySetting.INSECURE_SKIP_TLS_VERIFY);
        boolean allSecure = endpoints.stream().map(EndpointAddress::parse).allMatch(EndpointAddress::secure);
        if (caFile == null && certificate == null && !skipVerify && !allSecure) {
            return null;
        }
        if (certificate != null) {
            requireNoCommonName(certificate.toString());
        }
        var checks = skipVerify ? TlsContexts.Checks.NONE : TlsContexts.Checks.ALL;
        return GoCaBundles.context(caFile, certificate, path(flags.get(ProxySetting.KEY)), checks, "");
    }

    private static @Nullable Path path(String text) {
        return text.isEmpty() ? null : Path.of(text);
    }

    private void syncEndpoints() {
        var _ = upstream.call(ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance(), SYNC_SETTINGS)
                .thenAccept(this::updateEndpoints)
                .exceptionally(failure -> {
                    LOG.warning("failed to synchronize endpoints: " + failure.getCause());
                    return null;
                });
    }

    /// Updates the endpoints from the member list. A proxy that uses TLS never switches to a member's cleartext URL.
    private void updateEndpoints(MemberListResponse response) {
        var urls = response.getMembersList().stream()
                .filter(member -> !member.getIsLearner())
                .flatMap(member -> member.getClientURLsList().stream())
                .filter(this::isUsable)
                .toList();
        if (!urls.isEmpty() && !Set.copyOf(urls).equals(Set.copyOf(client.endpoints()))) {
            client.endpoints(urls);
            LOG.info("synchronized endpoints to " + urls);
        }
    }

    private boolean isUsable(String advertisedUrl) {
        try {
            var address = EndpointAddress.parseAdvertised(advertisedUrl);
            return !encrypted || !address.cleartext();
        } catch (IllegalArgumentException e) {
            LOG.warning("ignoring an invalid advertised client URL: " + e.getMessage());
            return false;
        }
    }

    /// Returns the first endpoint as a URL for HTTP requests.
    String firstUrl() {
        var address = EndpointAddress.parse(client.endpoints().getFirst());
        boolean secure = address.secure() || (encrypted && !address.cleartext());
        return address.isSocketFile()
                ? (secure ? "unixs://" : "unix://") + address.host()
                : (secure ? "https://" : "http://") + address.urlAuthority();
    }

    /// Returns the response of `/health`: whether a linearizable read succeeds within a second.
    CompletableFuture<Response> health() {
        return upstream.call(KVGrpc.getRangeMethod(), HEALTH_READ, HEALTH_SETTINGS)
                .handle((_, failure) -> {
                    var reason = failure == null
                            ? ""
                            : String.valueOf(Status.fromThrowable(failure).getDescription());
                    return failure == null || HEALTHY_ERRORS.contains(reason)
                            ? Response.json("{\"health\":\"true\"}")
                            : Response.of(
                                    503,
                                    Response.JSON,
                                    "{\"health\":\"false\",\"reason\":" + GoJson.quote("GET ERROR:" + reason) + "}");
                });
    }

    /// Returns whether a member serves a read without a token, as it then does for every client of the proxy.
    CompletableFuture<Boolean> servesWithoutLogin() {
        return upstream.call(KVGrpc.getRangeMethod(), HEALTH_READ, HEALTH_SETTINGS)
                .handle((_, failure) -> failure == null);
    }

    /// Closes the transport but not the callback pool, which the transport needs while closing. Idle pool threads
    /// exit on their own.
    @Override
    public void close() {
        client.close();
    }
}
