package dev.cetera.embed;

import static dev.cetera.rpc.GrpcRequests.authenticateRequest;
import static dev.cetera.rpc.GrpcRequests.grantRoleRequest;
import static dev.cetera.rpc.GrpcRequests.learnerAddRequest;
import static dev.cetera.rpc.GrpcRequests.userAddRequest;
import static dev.cetera.testkit.LoopbackPorts.freePort;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.MemberPromoteRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.rpc.MetadataKeys;
import dev.cetera.testkit.Await;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A learner in a cluster of real members: the calls that it serves, and its promotion through a follower.
@Tag("interop")
class LearnerTest {
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final RangeRequest RANGE =
            RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).build();

    @TempDir
    Path dir;

    private final List<RunningMember> members = new ArrayList<>();
    private final List<String> initialCluster = new ArrayList<>();

    @AfterEach
    void stop() {
        members.reversed().forEach(RunningMember::close);
    }

    private static String freePeerUrl() {
        return "http://127.0.0.1:" + freePort();
    }

    private RunningMember start(String peerUrl, String flag) throws Exception {
        var name = "m" + members.size();
        initialCluster.add(name + "=" + peerUrl);
        members.add(new RunningMember(
                dir.resolve(name),
                "--name=" + name,
                "--listen-peer-urls=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl,
                "--initial-cluster=" + String.join(",", initialCluster),
                "--strict-reconfig-check=false",
                "--election-timeout=5000",
                flag));
        return members.getLast();
    }

    private RunningMember joinLearner() throws Exception {
        var url = freePeerUrl();
        var _ = ClusterGrpc.newBlockingStub(members.getFirst().channel()).memberAdd(learnerAddRequest(url));
        return start(url, "--initial-cluster-state=existing");
    }

    private static StatusResponse status(RunningMember member) {
        return MaintenanceGrpc.newBlockingStub(member.channel()).status(StatusRequest.getDefaultInstance());
    }

    private static String metrics(RunningMember member) throws IOException {
        return member.sendRaw("GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    }

    /// Retries until the learner has caught up, as kubeadm does.
    private static void promote(Channel channel, long learnerId) {
        Await.await("the promotion", DEADLINE, () -> {
            try {
                var _ = ClusterGrpc.newBlockingStub(channel)
                        .memberPromote(MemberPromoteRequest.newBuilder()
                                .setID(learnerId)
                                .build());
                return true;
            } catch (StatusRuntimeException e) {
                assertThat(e.getStatus().getDescription()).isEqualTo(Refusal.LEARNER_NOT_READY.text());
                return false;
            }
        });
    }

    @ParameterizedTest
    @CsvSource({"3.5, UNAVAILABLE", "3.6, FAILED_PRECONDITION"})
    void aLearnerServesOnlyLocalReadsUntilItIsPromoted(String release, Status.Code code) throws Exception {
        var leader = start(freePeerUrl(), "--initial-cluster-release=" + release);
        var learner = joinLearner();
        var kv = KVGrpc.newBlockingStub(learner.channel());
        assertThat(kv.range(RANGE.toBuilder().setSerializable(true).build()).getCount())
                .isZero();
        assertThat(MaintenanceGrpc.newBlockingStub(learner.channel()).snapshot(SnapshotRequest.getDefaultInstance()))
                .toIterable()
                .isNotEmpty();
        assertThat(metrics(learner)).contains("etcd_server_is_learner 1");
        List<ThrowingCallable> rejectedCalls = List.of(
                () -> kv.range(RANGE),
                () -> kv.rangeStream(RANGE.toBuilder().setSerializable(true).build())
                        .hasNext(),
                () -> kv.put(PutRequest.newBuilder().setKey(RANGE.getKey()).build()),
                () -> ClusterGrpc.newBlockingStub(learner.channel())
                        .memberList(MemberListRequest.getDefaultInstance()));
        for (var call : rejectedCalls) {
            assertThatThrownBy(call).hasMessage(code + ": etcdserver: rpc not supported for learner");
        }

        promote(leader.channel(), status(learner).getHeader().getMemberId());
        Await.await("the learner to apply it", DEADLINE, () -> !status(learner).getIsLearner());
        assertThat(kv.range(RANGE).getCount()).isZero();
        assertThat(metrics(learner)).contains("etcd_server_is_learner 0");
        assertThat(metrics(leader)).contains("etcd_server_learner_promote_successes 1");
    }

    @Test
    void aFollowerForwardsThePromotionWithTheCallersToken() throws Exception {
        var leader = start(freePeerUrl(), "--initial-cluster-release=3.6");
        var follower = joinLearner();
        long followerId = status(follower).getHeader().getMemberId();
        promote(leader.channel(), followerId);
        long learnerId = status(joinLearner()).getHeader().getMemberId();

        var auth = AuthGrpc.newBlockingStub(follower.channel());
        var _ = auth.userAdd(userAddRequest("root", "secret"));
        var _ = auth.userGrantRole(grantRoleRequest("root", "root"));
        var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
        var headers = new Metadata();
        headers.put(
                MetadataKeys.TOKEN,
                auth.authenticate(authenticateRequest("root", "secret")).getToken());
        var asRoot =
                ClientInterceptors.intercept(follower.channel(), MetadataUtils.newAttachHeadersInterceptor(headers));

        var peerUrl = initialCluster.getFirst().substring("m0=".length());
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            var withoutToken = HttpRequest.newBuilder(
                            URI.create(peerUrl + "/members/promote/" + Long.toUnsignedString(learnerId)))
                    .POST(HttpRequest.BodyPublishers.noBody());
            assertThat(http.send(withoutToken.build(), HttpResponse.BodyHandlers.discarding())
                            .statusCode())
                    .isEqualTo(403);
        }
        assertThatThrownBy(() -> ClusterGrpc.newBlockingStub(asRoot)
                        .memberPromote(MemberPromoteRequest.newBuilder()
                                .setID(followerId)
                                .build()))
                .hasMessageEndingWith(Refusal.MEMBER_NOT_LEARNER.text());
        promote(asRoot, learnerId);
        assertThat(metrics(leader))
                .contains("etcd_server_learner_promote_successes 2")
                .contains(
                        "etcd_server_learner_promote_failures{Reason=\"" + Refusal.MEMBER_NOT_LEARNER.text() + "\"} 1");
    }
}
