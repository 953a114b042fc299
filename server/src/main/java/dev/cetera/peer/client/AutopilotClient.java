package dev.cetera.peer.client;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.cetera.api.ceterapb.JoinRequest;
import dev.cetera.api.ceterapb.JoinResponse;
import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.api.ceterapb.MemberStatus.Program;
import dev.cetera.cluster.Member;
import dev.cetera.node.spi.PeerException;
import dev.cetera.prometheus.MemberMetrics;
import io.netty.handler.codec.http.HttpMethod;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// Sends the peer requests of autopilot and of the cluster status. Thread-safe.
final class AutopilotClient {
    /// Short, because a member that responds later does not count as healthy, and a round waits for all.
    private static final long TIMEOUT_NANOS = 2_000_000_000L;

    private static final int MAX_RESPONSE_BYTES = 1 << 20;

    /// The report of a member that does not serve one: etcd, or an earlier Cetera.
    private static final MemberReport FALLBACK_REPORT =
            MemberReport.newBuilder().setState(MemberReport.State.RUNNING).build();

    private final PeerHttpClient http;
    private final ProgressClient metrics;

    AutopilotClient(PeerHttpClient http, ProgressClient metrics) {
        this.http = http;
        this.metrics = metrics;
    }

    CompletableFuture<MemberReport> report(String url) {
        return http.execute(new PeerHttpClient.Call(
                        HttpMethod.GET,
                        url,
                        "/members/report",
                        "",
                        ByteString.EMPTY,
                        0,
                        MAX_RESPONSE_BYTES,
                        TIMEOUT_NANOS))
                .thenApply(response ->
                        response.status() == 404 ? FALLBACK_REPORT : parse(url, response, MemberReport.parser()));
    }

    CompletableFuture<MemberReport> report(Member member) {
        return HttpPeerClient.tryInOrder(member.peerUrls(), 0, this::report, new PeerException("it has no peer URL"))
                .thenCompose(report -> report.getID() != 0
                        ? CompletableFuture.completedFuture(
                                report.toBuilder().setProgram(Program.CETERA).build())
                        : fallbackReport(member));
    }

    private CompletableFuture<MemberReport> fallbackReport(Member member) {
        return metrics.metrics(member)
                .handle((scraped, error) -> {
                    var report = FALLBACK_REPORT.toBuilder().setID(member.id());
                    return error == null ? withMetrics(report, scraped) : report;
                })
                .thenCombine(
                        program(member),
                        (report, program) -> report.setProgram(program).build());
    }

    /// Every build of Cetera names itself at `/version` of the peer port. The future never fails.
    private CompletableFuture<Program> program(Member member) {
        return HttpPeerClient.tryInOrder(
                        member.peerUrls(), 0, url -> version(url, Map.of()), new PeerException("it has no peer URL"))
                .thenApply(response -> {
                    var fields = JsonParser.parseString(response.text()).getAsJsonObject();
                    if (fields.has("program")) {
                        return Program.CETERA;
                    }
                    return fields.has("etcdserver") ? Program.ETCD : Program.UNKNOWN;
                })
                .exceptionally(_ -> Program.UNKNOWN);
    }

    private static MemberReport.Builder withMetrics(MemberReport.Builder report, MemberMetrics metrics) {
        long quota = metrics.value("etcd_server_quota_backend_bytes").orElse(0);
        return report.setAppliedIndex(
                        metrics.value("etcd_server_proposals_applied_total").orElse(0))
                .setEtcdWithoutLeader(metrics.value("etcd_server_has_leader").orElse(1) == 0)
                .setBackendBytes(
                        metrics.value("etcd_mvcc_db_total_size_in_bytes").orElse(Long.MAX_VALUE))
                .setQuotaBytes(quota < 0 ? Long.MAX_VALUE : quota);
    }

    /// A waiting member reads the header of any request but that for its report, and responds with 503.
    CompletableFuture<Void> announce(String url, List<String> ownUrls) {
        return version(url, Map.of("X-PeerURLs", String.join(",", ownUrls))).thenAccept(_ -> {});
    }

    private CompletableFuture<PeerHttpClient.Response> version(String url, Map<String, String> headers) {
        return http.execute(new PeerHttpClient.Call(
                HttpMethod.GET, url, "/version", "", ByteString.EMPTY, 0, MAX_RESPONSE_BYTES, TIMEOUT_NANOS, headers));
    }

    CompletableFuture<JoinResponse> join(String url, JoinRequest request) {
        return http.execute(new PeerHttpClient.Call(
                        HttpMethod.POST,
                        url,
                        "/members/join",
                        "application/protobuf",
                        request.toByteString(),
                        0,
                        MAX_RESPONSE_BYTES,
                        TIMEOUT_NANOS))
                .thenApply(response -> parse(url, response, JoinResponse.parser()));
    }

    private static <T> T parse(String url, PeerHttpClient.Response response, Parser<T> parser) {
        if (response.status() != 200) {
            throw HttpPeerClient.failure(
                    url + ": status " + response.status() + ": " + HttpPeerClient.bodyExcerpt(response));
        }
        try {
            return parser.parseFrom(response.body());
        } catch (InvalidProtocolBufferException _) {
            throw HttpPeerClient.failure(url + ": malformed response: " + HttpPeerClient.bodyExcerpt(response));
        }
    }
}
