package dev.cetera.lab.interop.mixed;

import static dev.cetera.lab.interop.mixed.MixedCluster.CETERA;
import static dev.cetera.rpc.GrpcRequests.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// Clusters whose version differs from the release of their Go members: before the version is decided, after a
/// restore, and when Cetera holds it back.
@Tag("release")
class VersionGapInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    private Cluster newCluster() throws Exception {
        return scope.closing(Cluster.of(scope.directory(), 3, "--bcrypt-cost=4"));
    }

    /// Starts two of the three initial members, which leaves the cluster at the provisional version.
    private static void startTwo(Cluster cluster, Program go) throws Exception {
        // A member's reserved ports accept connections until its first start, and Go waits for a response without
        // limit.
        cluster.member(2).launch(new Program("true", List.of("true"), Map.of()));
        cluster.member(0).launch(go);
        cluster.member(1).start(go);
        cluster.member(0).awaitHealthy(Cluster.WAIT_TIMEOUT);
        awaitVersion(cluster, cluster.member(0), "3.0");
    }

    private static void awaitVersion(Cluster cluster, Member member, String version) {
        cluster.eventually(
                member.name() + " reports the cluster version " + version,
                () -> member.get("/version").body().contains("\"etcdcluster\":\"" + version + ".0\""));
    }

    /// Debian's 3.4.23 accepts the permission, unlike the last patch release of 3.4.
    @ParameterizedTest(name = "{0}")
    @Variants(eachChange = "3.5, etcdserver: invalid auth management", daily = "3.4, OK")
    void lateInitialMemberAppliesProvisionalEntriesLikeGoMembers(String release, String outcome) throws Exception {
        var cluster = newCluster();
        startTwo(cluster, Program.etcd(release));
        var go = Session.anonymous(cluster, cluster.member(0));
        go.enableAuth();
        assertThat(Session.outcome(() -> go.login("root").grant("app", "/z", "/a")))
                .isEqualTo(outcome);
        go.login("app").put("/app/early");

        var lateMember = cluster.member(2).start(CETERA, "--initial-cluster-release=" + release);
        awaitVersion(cluster, lateMember, release);
        assertThat(Session.outcome(() -> go.login("root").grant("app", "/y", "/b")))
                .isEqualTo(outcome);
        go.login("app").put("/app/late");
        go.withMember(lateMember).login("app").put("/app/ours");

        for (var member : cluster.members()) {
            assertThat(go.withMember(member).login("root").keys())
                    .as(member.name())
                    .containsExactly("/app/early", "/app/late", "/app/ours");
        }
    }

    @Test
    void goDataDirAtProvisionalClusterVersionKeepsItsRelease() throws Exception {
        var cluster = newCluster();
        var go = Program.etcd("3.7");
        startTwo(cluster, go);
        var cetera = cluster.member(1);
        Session.anonymous(cluster, cetera).put("colour");
        cetera.terminate();
        cetera.start(CETERA);
        assertThat(cetera.get("/version").body()).contains("\"etcdserver\":\"3.7.");

        cluster.member(0).terminate();
        cluster.member(0).start(go);
        awaitVersion(cluster, cluster.member(2).start(go), "3.7");
        assertThat(Session.anonymous(cluster, cluster.member(2)).keys()).containsExactly("colour");
    }

    @ParameterizedTest(name = "backup of {0} for {1}, Cetera leads: {2}")
    @Variants(
            eachChange = "3.5, 3.7, true",
            daily = {"3.5, 3.6, false", "3.4, 3.7, false"})
    void anOlderBackupIsRestoredBesideNewerGoMembers(String backupRelease, String release, boolean ceteraLeads)
            throws Exception {
        Path backup = scope.directory().resolve("backup.db");
        try (var source = Member.create(scope.directory(), "source").start(Program.etcd(backupRelease))) {
            Tools.etcdctl(source, "put", "colour", "green");
            Await.await(
                    "the source has a version",
                    Cluster.WAIT_TIMEOUT,
                    () -> source.get("/version").body().contains(backupRelease + ".0\""));
            Tools.etcdctl(source, "snapshot", "save", backup.toString());
        }
        var cluster = newCluster();
        for (var member : cluster.members()) {
            Tools.restore(backup, cluster, member);
        }
        String[] slowElectionFlags = {"--election-timeout=50000", "--initial-election-tick-advance=false"};
        var go = ceteraLeads ? Program.etcd(release).withFlags(slowElectionFlags) : Program.etcd(release);
        cluster.member(0).launch(go);
        cluster.member(1).launch(go);
        if (!ceteraLeads) {
            cluster.member(0).awaitHealthy(Cluster.WAIT_TIMEOUT);
        }
        var cetera = cluster.member(2).start(CETERA);

        assertThat(cluster.leader() == cetera).isEqualTo(ceteraLeads);
        for (var member : cluster.members()) {
            awaitVersion(cluster, member, backupRelease);
            assertThat(Session.anonymous(cluster, member).keys())
                    .as(member.name())
                    .containsExactly("colour");
        }
    }

    @Test
    void go37MembersInA33ClusterGetNoV2EntryAndAgreeOnAuth() throws Exception {
        var cluster = newCluster();
        cluster.start(List.of(Program.etcd("3.7"), Program.etcd("3.7"), CETERA));
        var cetera = cluster.member(2);
        awaitVersion(cluster, cetera, "3.3");
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            var v2Put = HttpRequest.newBuilder(URI.create(cetera.endpoint() + "/v2/keys/key?value=1"))
                    .PUT(HttpRequest.BodyPublishers.noBody());
            assertThat(http.send(v2Put.build(), BodyHandlers.ofString()).body()).contains("not capable");
        }

        var go = Session.anonymous(cluster, cluster.member(0));
        go.enableAuth();
        var app = go.login("app");
        var forbidden =
                RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(bytes("/other")));
        var nested =
                RequestOp.newBuilder().setRequestTxn(TxnRequest.newBuilder().addSuccess(forbidden));
        assertThatThrownBy(() -> app.putInTxnWith("/app/denied", forbidden)).hasMessageContaining("permission denied");
        assertThatThrownBy(() -> app.putInTxnWith("/app/denied", nested)).hasMessageContaining("permission denied");
        app.put("/app/permitted");

        for (var member : cluster.members()) {
            assertThat(go.withMember(member).login("root").keys())
                    .as(member.name())
                    .containsExactly("/app/permitted");
        }
    }
}
