package dev.cetera.peer.client;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.node.Progress;
import dev.cetera.node.spi.PeerException;
import dev.cetera.prometheus.MemberMetrics;
import dev.cetera.tls.ClientTls;
import io.netty.handler.codec.http.HttpMethod;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Fetches a member's [Progress]. Cetera serves it on the peer port. etcd has the values only in the metrics of its
/// client port, and early patch releases of 3.3 have the revision only in the gateway's Status. Neither requires
/// authentication.
///
/// Thread-safe.
final class ProgressClient implements AutoCloseable {
    private static final int MAX_RESPONSE_BYTES = 8 << 20;

    /// The largest integer that a metric, which is a double, represents exactly.
    private static final long MAX_EXACT_INTEGER = 1L << 53;

    private final PeerHttpClient peerPortClient;
    private final Function<ClientTls, PeerHttpClient> clientFactory;
    private final long timeoutNanos;

    // Guarded by this.
    private Callable<ClientTls> clientTls = ClientTls::withoutFiles;
    private @Nullable PeerHttpClient clientPortClient;
    private boolean closed;

    ProgressClient(
            PeerHttpClient peerPortClient, Function<ClientTls, PeerHttpClient> clientFactory, long timeoutNanos) {
        this.peerPortClient = peerPortClient;
        this.clientFactory = clientFactory;
        this.timeoutNanos = timeoutNanos;
    }

    synchronized void dialClientUrlsWith(Callable<ClientTls> tls) {
        clientTls = tls;
    }

    CompletableFuture<Progress> fetch(Member member) {
        return HttpPeerClient.tryInOrder(
                        member.peerUrls(),
                        0,
                        url -> peerPortClient.execute(call(HttpMethod.GET, url, "/members/progress", "")),
                        new PeerException("it has no peer URL"))
                .thenCompose(response -> response.status() == 404
                        ? HttpPeerClient.tryInOrder(
                                member.clientUrls(),
                                0,
                                url -> scrape(member, url),
                                new PeerException("it has no client URL"))
                        : CompletableFuture.completedFuture(ofCetera(member, json(response))));
    }

    /// Fetches the metrics of a member's client port.
    CompletableFuture<MemberMetrics> metrics(Member member) {
        return HttpPeerClient.tryInOrder(
                member.clientUrls(),
                0,
                url -> getAtClientPort(url, "/metrics").thenApply(response -> {
                    var metrics = MemberMetrics.parse(body(response), "etcd_");
                    requireId(member, metrics.labelValues("etcd_server_id", "server_id"));
                    return metrics;
                }),
                new PeerException("it has no client URL"));
    }

    /// See [dev.cetera.node.spi.PeerClient#isServing].
    CompletableFuture<Boolean> isServing(List<String> clientUrls, Runnable onResponse) {
        return HttpPeerClient.tryInOrder(
                clientUrls,
                0,
                url -> getAtClientPort(url, "/version").thenCompose(_ -> {
                    onResponse.run();
                    return getAtClientPort(url, "/readyz/linearizable_read").handle((response, error) -> {
                        if (error == null && response.status() != 200 && response.status() != 503) {
                            throw HttpPeerClient.failure("it has no readiness probe");
                        }
                        return error == null && response.status() == 200;
                    });
                }),
                new PeerException("it has no client URL"));
    }

    private CompletableFuture<PeerHttpClient.Response> getAtClientPort(String url, String path) {
        try {
            return clientPortClient().execute(call(HttpMethod.GET, url, path, ""));
        } catch (Exception e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static Progress ofCetera(Member member, JsonObject body) {
        requireId(member, List.of(body.get("id").getAsString()));
        return new Progress(
                body.get("index").getAsLong(),
                body.get("revision").getAsLong(),
                body.get("authRevision").getAsLong());
    }

    private CompletableFuture<Progress> scrape(Member member, String url) {
        PeerHttpClient http;
        try {
            http = clientPortClient();
        } catch (Exception e) {
            return CompletableFuture.failedFuture(new PeerException(String.valueOf(e.getMessage())));
        }
        return http.execute(call(HttpMethod.GET, url, "/metrics", "")).thenCompose(response -> {
            var progress = ofMetrics(member, body(response));
            if (progress.revision() != 0) {
                return CompletableFuture.completedFuture(progress);
            }
            return http.execute(call(HttpMethod.POST, url, "/v3beta/maintenance/status", "{}"))
                    .thenApply(
                            status -> withStatus(member, progress, json(status).getAsJsonObject("header")));
        });
    }

    /// Parses the progress from etcd's metrics. A missing value is 0.
    static Progress ofMetrics(Member member, String text) {
        var metrics = MemberMetrics.parse(text, "etcd_");
        requireId(member, metrics.labelValues("etcd_server_id", "server_id"));
        return new Progress(
                gauge(metrics, "etcd_server_proposals_applied_total"),
                gauge(metrics, "etcd_debugging_mvcc_current_revision"),
                gauge(metrics, "etcd_debugging_auth_revision"));
    }

    private static long gauge(MemberMetrics metrics, String name) {
        long value = metrics.value(name).orElse(0);
        return value < MAX_EXACT_INTEGER ? value : 0;
    }

    private static Progress withStatus(Member member, Progress progress, JsonObject header) {
        requireId(
                member,
                List.of(MemberId.text(
                        Long.parseUnsignedLong(header.get("member_id").getAsString()))));
        return new Progress(progress.index(), header.get("revision").getAsLong(), progress.authRevision());
    }

    /// Verifies the responder's ID. Members often advertise a URL, such as localhost, that reaches a different member.
    private static void requireId(Member member, List<String> ids) {
        if (!ids.equals(List.of(MemberId.text(member.id())))) {
            throw HttpPeerClient.failure("another server responds at its URL");
        }
    }

    private static JsonObject json(PeerHttpClient.Response response) {
        return JsonParser.parseString(body(response)).getAsJsonObject();
    }

    private static String body(PeerHttpClient.Response response) {
        if (response.status() != 200) {
            throw HttpPeerClient.failure("status " + response.status() + ": " + HttpPeerClient.bodyExcerpt(response));
        }
        return response.text();
    }

    private PeerHttpClient.Call call(HttpMethod method, String url, String path, String json) {
        var type = json.isEmpty() ? "" : "application/json";
        return new PeerHttpClient.Call(
                method, url, path, type, ByteString.copyFromUtf8(json), 0, MAX_RESPONSE_BYTES, timeoutNanos);
    }

    private synchronized PeerHttpClient clientPortClient() throws Exception {
        if (closed) {
            throw new PeerException("the member is stopping");
        }
        if (clientPortClient == null) {
            clientPortClient = clientFactory.apply(clientTls.call());
        }
        return clientPortClient;
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (clientPortClient != null) {
            clientPortClient.close();
        }
    }
}
