package dev.cetera.ctl.health;

import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.ChangeReleaseRequest;
import dev.cetera.api.ceterapb.ClusterStatusGrpc;
import dev.cetera.api.ceterapb.ClusterStatusRequest;
import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.ReleaseGrpc;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.ctl.doctor.ClusterClient;
import dev.cetera.ctl.doctor.MemberState;
import dev.cetera.ctl.health.Endpoint.State;
import dev.cetera.ctl.rpc.ConnectionDiagnosis;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.rpc.Target;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.version.Version;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Queries the given endpoints, and then the client URLs of the members that have not responded. It works with etcd and
/// with Cetera, and writes no key. Confined to one thread.
public final class HealthQuery {
    /// The read of `endpoint health`.
    private static final RangeRequest READ = RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("health"))
            .setKeysOnly(true)
            .build();

    private final ClusterClient client;

    private HealthQuery(ClusterClient client) {
        this.client = client;
    }

    /// Runs one round on new connections, so that no backoff hides a member that has just started.
    ///
    /// @param clusterId the cluster to examine, or 0 for that of the first endpoint that serves
    /// @throws CommandException if the credentials are rejected, or a setting is invalid
    public static ClusterHealth run(Target target, Duration timeout, long clusterId)
            throws CommandException, InterruptedException {
        try (var client = ClusterClient.connect(target, timeout)) {
            return new HealthQuery(client).run(target.endpoints(), clusterId);
        }
    }

    private ClusterHealth run(List<String> urls, long expectedClusterId) throws InterruptedException {
        var given = ClusterClient.inParallel(urls.stream().distinct().toList(), this::query);
        var source = given.stream()
                .filter(endpoint -> !endpoint.members().isEmpty() && !endpoint.isOutside(expectedClusterId))
                .min(Comparator.comparing(Endpoint::state));
        long clusterId = expectedClusterId != 0
                ? expectedClusterId
                : source.map(Endpoint::clusterId).orElse(0L);
        var members = source.map(Endpoint::members).orElse(List.of());
        var otherUrls = members.stream()
                .filter(member -> !member.getIsLearner())
                .filter(member -> given.stream()
                        .noneMatch(endpoint -> endpoint.memberId() == member.getID() && !endpoint.isOutside(clusterId)))
                .map(Member::getClientURLsList)
                .flatMap(List::stream)
                .distinct()
                .filter(url -> !urls.contains(url))
                .toList();
        var endpoints = new ArrayList<>(given);
        endpoints.addAll(ClusterClient.inParallel(otherUrls, this::query));
        var responding = endpoints.stream()
                .filter(endpoint -> endpoint.memberId() != 0 && !endpoint.isOutside(clusterId))
                .sorted(Comparator.comparing(Endpoint::state))
                .toList();
        return new ClusterHealth(
                clusterId, members, List.copyOf(endpoints), assessment(responding), clusterVersion(responding));
    }

    private Endpoint query(String url) throws InterruptedException {
        var probe = client.probe(url);
        var member = probe.state();
        if (member == null) {
            var state = ConnectionDiagnosis.showsTlsFailure(url, probe.failure()) ? State.REJECTED : State.SILENT;
            return new Endpoint(url, state, probe.failure(), 0, 0, 0, null, List.of());
        }
        var status = member.status();
        var header = status == null
                ? ResponseHeader.newBuilder().setMemberId(member.id()).build()
                : status.getHeader();
        if (status != null && status.getErrorsList().contains(Refusal.DIVERGED.text())) {
            return endpoint(member, header, State.DIVERGED, Refusal.DIVERGED.text());
        }
        if (member.hasNoLeader()) {
            return endpoint(member, header, State.NO_LEADER, "it has no leader");
        }
        if (status == null) {
            return denied(member, header, probe.failure());
        }
        try {
            return endpoint(
                    member,
                    status.getIsLearner()
                            ? header
                            : client.call(url, KVGrpc.getRangeMethod(), READ).getHeader(),
                    State.SERVING,
                    "");
        } catch (RpcException e) {
            var failure = String.valueOf(e.getMessage());
            return ClusterClient.isDenied(e)
                    ? denied(member, header, failure)
                    : endpoint(member, header, State.FAILING, failure);
        }
    }

    private Endpoint denied(MemberState member, ResponseHeader header, String failure) {
        return client.loginFailure().isEmpty()
                ? endpoint(member, header, State.DENIED, failure + "; log in as a user with the root role")
                : endpoint(member, header, State.FAILING, "cannot log in: " + client.loginFailure());
    }

    private static Endpoint endpoint(MemberState member, ResponseHeader header, State state, String failure) {
        return new Endpoint(
                member.endpoint(),
                state,
                failure.isEmpty() ? "" : member.endpoint() + ": " + failure,
                header.getMemberId(),
                header.getClusterId(),
                header.getRevision(),
                member.release(),
                member.members());
    }

    private ClusterStatusResponse assessment(List<Endpoint> responding) {
        for (var endpoint : responding) {
            try {
                if (endpoint.serves()) {
                    return client.call(
                            endpoint.url(),
                            ClusterStatusGrpc.getGetMethod(),
                            ClusterStatusRequest.getDefaultInstance());
                }
            } catch (RpcException _) {
                // It is an etcd member.
            }
        }
        return ClusterStatusResponse.getDefaultInstance();
    }

    private @Nullable Version clusterVersion(List<Endpoint> responding) throws InterruptedException {
        if (responding.isEmpty()) {
            return null;
        }
        var url = responding.getFirst().url();
        if (client.http().get(url, "/version").json().get("etcdcluster") instanceof JsonPrimitive text) {
            return Version.parse(text.getAsString());
        }
        // The endpoint serves no HTTP, as with --listen-client-http-urls.
        var dryRun = ChangeReleaseRequest.newBuilder().setTarget("latest").setDryRun(true);
        for (var endpoint : responding) {
            try {
                if (endpoint.serves()) {
                    var plan = client.call(endpoint.url(), ReleaseGrpc.getChangeMethod(), dryRun.build());
                    return Version.parse(plan.getClusterVersion() + ".0");
                }
            } catch (RpcException _) {
                // It is an etcd member.
            }
        }
        return null;
    }
}
