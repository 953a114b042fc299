package dev.cetera.rpc.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.DefragmentRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.cluster.Member;
import dev.cetera.http.Request;
import dev.cetera.http.Response;
import dev.cetera.http.ops.OpsRoutes;
import dev.cetera.listener.TestServer;
import dev.cetera.rpc.ReleaseErrors;
import dev.cetera.version.Releases;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The parts of the client API of etcd 3.4 and later that a single healthy member does not show.
class LaterReleaseServicesTest {
    private TestServer server;

    @BeforeEach
    void open() throws Exception {
        server = new TestServer();
    }

    @AfterEach
    void close() throws Exception {
        server.close();
    }

    @Test
    void healthIsNotServingDuringADefragmentation() throws Exception {
        server.services.reportDefragmentation();
        server.node.defragmentation = new CompletableFuture<>();
        var channel = server.channel();
        var health = HealthGrpc.newBlockingStub(channel).withDeadlineAfter(1, TimeUnit.MINUTES);
        var watch = health.watch(HealthCheckRequest.getDefaultInstance());
        assertThat(watch.next().getStatus()).isEqualTo(ServingStatus.SERVING);
        var response = MaintenanceGrpc.newFutureStub(channel).defragment(DefragmentRequest.getDefaultInstance());
        assertThat(watch.next().getStatus()).isEqualTo(ServingStatus.NOT_SERVING);
        assertThat(health.check(HealthCheckRequest.getDefaultInstance()).getStatus())
                .isEqualTo(ServingStatus.NOT_SERVING);
        server.node.defragmentation.complete("");
        assertThat(response.get(1, TimeUnit.MINUTES)).isNotNull();
        assertThat(watch.next().getStatus()).isEqualTo(ServingStatus.SERVING);
    }

    @Test
    void onlyALinearizableMemberListNeedsAQuorum() {
        server.node.lagging = true;
        var cluster = ClusterGrpc.newBlockingStub(server.channel());
        assertThat(cluster.memberList(MemberListRequest.getDefaultInstance()).getMembersList())
                .hasSize(1);
        assertThatThrownBy(() -> cluster.memberList(
                        MemberListRequest.newBuilder().setLinearizable(true).build()))
                .hasMessageEndingWith(Refusal.TIMED_OUT.text());
    }

    @Test
    void aLearnerIsNotReadyFromRelease35() throws Exception {
        server.node.members = List.of(new Member(server.node.memberId(), List.of("http://p"), "s1", List.of(), true));
        assertThat(get("/readyz")).isEqualTo("ok\n");
        server.node.release = Releases.NEWEST;
        assertThat(get("/readyz")).contains("[-]non_learner failed: not supported for learner\n");
        assertThat(get("/livez")).isEqualTo("ok\n");
    }

    @Test
    void healthEndpointReportsTheFailureReason() throws Exception {
        server.node.release = Releases.NEWEST;
        server.node.lagging = true;
        assertThat(get("/health"))
                .isEqualTo("{\"health\":\"false\",\"reason\":\"RANGE ERROR:etcdserver: request timed out\"}\n");
        server.node.hasLeader = false;
        assertThat(get("/health")).isEqualTo("{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}\n");
    }

    @Test
    void oldAuthRevisionIsInvalidArgumentSince34() {
        var rawStatus = Refusal.OLD_AUTH_REVISION.status();
        assertThat(ReleaseErrors.of(rawStatus, Releases.OLDEST)).isSameAs(rawStatus);
        var codedStatus = ReleaseErrors.of(rawStatus, Releases.ALL.get(1));
        assertThat(codedStatus.getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
        assertThat(codedStatus.getDescription()).isEqualTo("etcdserver: revision of auth store is old");
    }

    private String get(String path) throws Exception {
        var response = new CompletableFuture<Response>();
        OpsRoutes.forMetricsPort(server.node, server.metrics, () -> true)
                .serve(new Request("GET", path, "", EmptyHttpHeaders.INSTANCE, ByteString.EMPTY), response::complete);
        return response.get(1, TimeUnit.MINUTES).body().toStringUtf8();
    }
}
