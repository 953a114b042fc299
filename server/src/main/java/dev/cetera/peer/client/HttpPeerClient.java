package dev.cetera.peer.client;

import com.google.gson.JsonElement;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.ClientCertificates;
import dev.cetera.api.ceterapb.ClusterCaStatus;
import dev.cetera.api.ceterapb.JoinRequest;
import dev.cetera.api.ceterapb.JoinResponse;
import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.leasepb.LeaseInternalRequest;
import dev.cetera.api.leasepb.LeaseInternalResponse;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.endpoint.Hosts;
import dev.cetera.logs.Log;
import dev.cetera.net.EventLoops;
import dev.cetera.node.ForwarderTerm;
import dev.cetera.node.Progress;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerException;
import dev.cetera.recovery.PortProbe;
import dev.cetera.tls.ClientTls;
import dev.cetera.version.Releases;
import dev.cetera.version.VersionPolicy;
import io.netty.handler.codec.http.HttpMethod;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Makes the non-raft calls to peers over HTTP/1.1, each with a deadline, on the peer event loop. The key-value hash
/// falls back to gRPC for older peers ([HashKvClient]).
///
/// Thread-safe; no method blocks. Futures complete on an event loop, so their callbacks must not block.
public final class HttpPeerClient implements PeerClient, AutoCloseable {
    private static final Log LOG = Log.of("etcdserver");
    private static final String PROTOBUF = "application/protobuf";

    private static final long MEMBERS_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long BASE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /// The size limit of a small response, such as the member list.
    private static final int MAX_SMALL_RESPONSE = 1 << 20;

    /// The maximum number of bytes of a peer's response that an error message quotes.
    private static final int MAX_QUOTED_BYTES = 256;

    private final ClientTls tls;
    private final PeerHttpClient http;
    private final HashKvClient hashKvClient;
    private final ProgressClient progress;
    private final AutopilotClient autopilot;
    private final long requestTimeoutNanos;
    private final LongSupplier clusterId;
    private volatile Supplier<Optional<ClusterCaStatus>> clusterCa = Optional::empty;
    private volatile Supplier<ClientCertificates> clientCertificates = ClientCertificates::getDefaultInstance;

    /// Creates a client that uses the system resolver.
    ///
    /// @param tls the TLS settings for `https` and `unixs` URLs
    /// @param electionMillis the election timeout, from which the connect and request timeouts are derived
    /// @param clusterId returns the cluster ID for the requests that carry it, or 0 while it is not known
    public HttpPeerClient(EventLoops eventLoops, ClientTls tls, long electionMillis, LongSupplier clusterId) {
        this(eventLoops, tls, electionMillis, clusterId, Hosts::addresses);
    }

    /// Creates a client with a custom resolver.
    ///
    /// @param addressResolver resolves the host names of peers
    public HttpPeerClient(
            EventLoops eventLoops,
            ClientTls tls,
            long electionMillis,
            LongSupplier clusterId,
            AddressResolver addressResolver) {
        long electionNanos = TimeUnit.MILLISECONDS.toNanos(electionMillis);
        this.tls = tls;
        this.http = new PeerHttpClient(eventLoops, tls, TimeUnit.SECONDS.toNanos(1) + electionNanos, addressResolver);
        this.requestTimeoutNanos = BASE_TIMEOUT_NANOS + 2 * electionNanos;
        this.hashKvClient = new HashKvClient(eventLoops, tls, http, addressResolver);
        this.progress = new ProgressClient(
                http,
                clientTls -> new PeerHttpClient(
                        eventLoops, clientTls, TimeUnit.SECONDS.toNanos(1) + electionNanos, addressResolver),
                requestTimeoutNanos);
        this.autopilot = new AutopilotClient(http, progress);
        this.clusterId = clusterId;
    }

    /// Sends this member's ID in the `X-Server-From` header of all further calls, as raft requests do. Peers ignore
    /// it; a proxy between the members needs it to partition them.
    public void identifyAs(long memberId) {
        http.identifyAs(memberId);
    }

    public void reportClusterCaWith(Supplier<Optional<ClusterCaStatus>> status) {
        clusterCa = status;
    }

    public void reportClientCertificatesWith(Supplier<ClientCertificates> record) {
        clientCertificates = record;
    }

    @Override
    public ClientCertificates clientCertificates() {
        return clientCertificates.get();
    }

    @Override
    public Optional<ClusterCaStatus> clusterCa() {
        return clusterCa.get();
    }

    // Versions and members

    @Override
    public CompletableFuture<Versions> versions(Member member) {
        return tryPeerUrls(
                member,
                url -> http.execute(get(url, "/version", BASE_TIMEOUT_NANOS))
                        .whenComplete((_, error) -> {
                            if (error != null) {
                                LOG.warning("failed to reach the peerURL(" + url + ") of member "
                                        + MemberId.text(member.id()) + " (" + reason(error) + ")");
                            }
                        })
                        .thenApply(reply -> versions(reply, url, member)));
    }

    @Override
    public String certificateRejection() {
        return tls.certificateRejection();
    }

    private static Versions versions(PeerHttpClient.Response reply, String url, Member member) {
        try {
            var object = JsonParser.parseString(reply.text()).getAsJsonObject();
            return new Versions(
                    text(object.get("etcdserver")),
                    text(object.get("etcdcluster")),
                    text(object.get("program")),
                    text(object.get("newest")),
                    text(object.get("ready")),
                    text(object.get("peersEtcd")),
                    text(object.get("certificateRejection")),
                    text(object.get("reported")),
                    text(object.get("autoUpgrade")),
                    text(object.get("caOnlyFlags")));
        } catch (JsonParseException | IllegalStateException | UnsupportedOperationException e) {
            LOG.warning("failed to unmarshal the response body got from the peerURL(" + url + ") of member "
                    + MemberId.text(member.id()) + " (malformed version response: " + bodyExcerpt(reply) + ")");
            throw failure("malformed version response: " + bodyExcerpt(reply));
        }
    }

    private static String text(@Nullable JsonElement field) {
        return field == null || field.isJsonNull() ? "" : field.getAsString();
    }

    /// Fetches the cluster's ID and members. The message of a failure is the complete line that etcd logs.
    @Override
    public CompletableFuture<ClusterView> members(String peerUrl) {
        return http.execute(get(peerUrl, "/members", MEMBERS_TIMEOUT_NANOS)).handle((reply, error) -> {
            if (error != null) {
                throw failure("could not get cluster response from " + peerUrl + ": " + reason(error));
            }
            List<Member> members;
            try {
                members = Member.listFromJson(reply.text());
            } catch (IOException e) {
                throw failure("could not unmarshal cluster response: " + e.getMessage());
            }
            var cluster = reply.headers().get("X-Etcd-Cluster-Id");
            try {
                return new ClusterView(Long.parseUnsignedLong(cluster == null ? "" : cluster, 16), members);
            } catch (NumberFormatException e) {
                throw failure("could not parse the cluster ID from cluster res: strconv.ParseUint: parsing \""
                        + (cluster == null ? "" : cluster) + "\": invalid syntax");
            }
        });
    }

    /// The member list omits removed members. A request for the stream of one gets 410, and that of any other ID
    /// that is not listed 404, also from etcd.
    @Override
    public CompletableFuture<Boolean> hasRemoved(String peerUrl, long memberId) {
        var versions = Map.of(
                "X-Server-Version", Releases.OLDEST.text(), "X-Min-Cluster-Version", VersionPolicy.MIN_CLUSTER.text());
        return http.execute(new PeerHttpClient.Call(
                        HttpMethod.GET,
                        peerUrl,
                        "/raft/stream/message/" + MemberId.text(memberId),
                        "",
                        ByteString.EMPTY,
                        clusterId.getAsLong(),
                        MAX_SMALL_RESPONSE,
                        MEMBERS_TIMEOUT_NANOS,
                        versions))
                .thenApply(reply -> reply.status() == 410);
    }

    // Requests to the leader

    @Override
    public CompletableFuture<Long> renew(Member leader, long lease, ForwarderTerm forwarder) {
        var body = LeaseKeepAliveRequest.newBuilder().setID(lease).build().toByteString();
        var headers = Map.of(ForwarderTerm.HEADER, forwarder.text());
        return tryPeerUrls(
                leader,
                url -> http.execute(new PeerHttpClient.Call(
                                HttpMethod.POST,
                                url,
                                "/leases",
                                PROTOBUF,
                                body,
                                0,
                                MAX_SMALL_RESPONSE,
                                requestTimeoutNanos,
                                headers))
                        .thenApply(reply -> parseRenewal(reply, lease)));
    }

    private static long parseRenewal(PeerHttpClient.Response reply, long lease) {
        if (reply.status() == 404) {
            return 0;
        }
        checkLeaseStatus(reply);
        LeaseKeepAliveResponse response;
        try {
            response = LeaseKeepAliveResponse.parseFrom(reply.body());
        } catch (InvalidProtocolBufferException e) {
            throw failure("lease: " + e.getMessage() + " data = \"" + bodyExcerpt(reply) + "\"");
        }
        if (response.getID() != lease) {
            throw failure("lease: renew id mismatch");
        }
        return response.getTTL();
    }

    @Override
    public CompletableFuture<LeaseTimeToLiveResponse> timeToLive(Member leader, LeaseTimeToLiveRequest request) {
        var body = LeaseInternalRequest.newBuilder()
                .setLeaseTimeToLiveRequest(request)
                .build()
                .toByteString();
        return tryPeerUrls(
                leader,
                url -> http.execute(post(url, "/leases/internal", body))
                        .thenApply(reply -> parseTimeToLive(reply, request.getID())));
    }

    private static LeaseTimeToLiveResponse parseTimeToLive(PeerHttpClient.Response reply, long lease) {
        if (reply.status() == 404) {
            return LeaseTimeToLiveResponse.newBuilder().setID(lease).setTTL(-1).build();
        }
        checkLeaseStatus(reply);
        LeaseTimeToLiveResponse response;
        try {
            response = LeaseInternalResponse.parseFrom(reply.body()).getLeaseTimeToLiveResponse();
        } catch (InvalidProtocolBufferException e) {
            throw failure("lease: " + e.getMessage() + " data = \"" + bodyExcerpt(reply) + "\"");
        }
        if (response.getID() != lease) {
            throw failure("lease: renew id mismatch");
        }
        return response.toBuilder().clearHeader().build();
    }

    private static void checkLeaseStatus(PeerHttpClient.Response reply) {
        if (reply.status() == 408) {
            throw failure("waiting for node to catch up its applied index has timed out");
        }
        if (reply.status() != 200) {
            throw failure("lease: unknown error(" + bodyExcerpt(reply) + ")");
        }
    }

    @Override
    public CompletableFuture<List<Member>> promote(Member leader, long learner, @Nullable String token) {
        var path = "/members/promote/" + Long.toUnsignedString(learner);
        // While authentication is off, nothing has checked that the token can be a header value.
        Map<String, String> headers = token != null && token.chars().allMatch(c -> c > ' ' && c < 0x7f)
                ? Map.of("Authorization", token)
                : Map.of();
        return tryPeerUrls(
                leader,
                url -> http.execute(new PeerHttpClient.Call(
                                HttpMethod.POST,
                                url,
                                path,
                                "",
                                ByteString.EMPTY,
                                0,
                                MAX_SMALL_RESPONSE,
                                requestTimeoutNanos,
                                headers))
                        .thenApply(HttpPeerClient::parsePromotion));
    }

    private static List<Member> parsePromotion(PeerHttpClient.Response response) {
        if (response.status() == 200) {
            try {
                return Member.listFromJson(response.text());
            } catch (IOException e) {
                throw failure("member promote: " + e.getMessage());
            }
        }
        var error = parsePromotionError(response.text().strip());
        throw new CompletionException(new PeerException(
                error == null ? "member promote: unknown error(" + bodyExcerpt(response) + ")" : error.text(), error));
    }

    private static @Nullable Refusal parsePromotionError(String body) {
        return switch (body) {
            case "membership: ID not found" -> Refusal.MEMBER_NOT_FOUND;
            case "membership: can only promote a learner member" -> Refusal.MEMBER_NOT_LEARNER;
            default ->
                PROMOTION_ERRORS.stream()
                        .filter(error -> error.text().equals(body))
                        .findFirst()
                        .orElse(null);
        };
    }

    // Requests to any member

    @Override
    public CompletableFuture<HashKVResponse> hashKv(Member member, long revision) {
        return hashKv(member, revision, requestTimeoutNanos);
    }

    @Override
    public CompletableFuture<HashKVResponse> hashKv(Member member, long revision, long timeoutNanos) {
        long cluster = clusterId.getAsLong();
        return tryPeerUrls(member, url -> hashKvClient.fetch(url, revision, cluster, timeoutNanos));
    }

    /// Sets the TLS settings for client URLs, where etcd members report their progress. They are loaded at first use.
    public void dialClientUrlsWith(Callable<ClientTls> tls) {
        progress.dialClientUrlsWith(tls);
    }

    @Override
    public CompletableFuture<Progress> progress(Member member) {
        return progress.fetch(member);
    }

    @Override
    public CompletableFuture<MemberReport> report(String peerUrl) {
        return autopilot.report(peerUrl);
    }

    @Override
    public CompletableFuture<MemberReport> report(Member member) {
        return autopilot.report(member);
    }

    @Override
    public CompletableFuture<Boolean> isServing(List<String> clientUrls, Runnable onResponse) {
        return progress.isServing(clientUrls, onResponse);
    }

    @Override
    public CompletableFuture<Boolean> isListening(String url) {
        return PortProbe.isListening(url);
    }

    @Override
    public CompletableFuture<Void> announce(String peerUrl, List<String> ownUrls) {
        return autopilot.announce(peerUrl, ownUrls);
    }

    @Override
    public CompletableFuture<JoinResponse> join(String peerUrl, JoinRequest request) {
        return autopilot.join(peerUrl, request);
    }

    // Request helpers

    private static PeerHttpClient.Call get(String url, String path, long timeoutNanos) {
        return new PeerHttpClient.Call(
                HttpMethod.GET, url, path, "", ByteString.EMPTY, 0, MAX_SMALL_RESPONSE, timeoutNanos);
    }

    private PeerHttpClient.Call post(String url, String path, ByteString body) {
        return new PeerHttpClient.Call(
                HttpMethod.POST, url, path, PROTOBUF, body, 0, MAX_SMALL_RESPONSE, requestTimeoutNanos);
    }

    /// Tries the member's peer URLs in order until one returns a result or a known etcd error.
    private static <T> CompletableFuture<T> tryPeerUrls(Member member, Function<String, CompletableFuture<T>> attempt) {
        var lastFailure = new PeerException("member " + MemberId.text(member.id()) + " has no peer URL");
        return tryInOrder(member.peerUrls(), 0, attempt, lastFailure);
    }

    /// Tries `targets`, which are URLs or hosts, in order from `index`.
    ///
    /// @param lastFailure the failure of the previous attempt, reported if no place remains
    static <T> CompletableFuture<T> tryInOrder(
            List<String> targets,
            int index,
            Function<String, CompletableFuture<T>> attempt,
            PeerException lastFailure) {
        if (index == targets.size()) {
            return CompletableFuture.failedFuture(lastFailure);
        }
        return attempt.apply(targets.get(index)).exceptionallyCompose(thrown -> {
            var failure = PeerException.of(thrown);
            return failure.refusal() != null
                    ? CompletableFuture.failedFuture(failure)
                    : tryInOrder(targets, index + 1, attempt, failure);
        });
    }

    private static String reason(Throwable thrown) {
        return String.valueOf(PeerException.of(thrown).getMessage());
    }

    static CompletionException failure(String message) {
        return new CompletionException(new PeerException(message));
    }

    /// Returns a response body for an error message, truncated and on one line.
    static String bodyExcerpt(PeerHttpClient.Response reply) {
        var text = reply.body()
                .substring(0, Math.min(MAX_QUOTED_BYTES, reply.body().size()))
                .toStringUtf8()
                .strip();
        return text.replaceAll("\\p{Cntrl}", ".");
    }

    /// Fails the requests in flight and closes the connections. Idempotent.
    @Override
    public void close() {
        http.close();
        hashKvClient.close();
        progress.close();
    }
}
