package dev.cetera.node.engine;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.node.engine.InMemoryCluster.TestMember;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Entries on which etcd's releases disagree follow the release that the etcd members report.
class PeerReleaseRulesTest {
    /// Proposes a role, a permission without keys for it, and a put.
    private static void proposeEmptyPermission(InMemoryCluster cluster, TestMember via) throws Exception {
        var emptyRange = Permission.newBuilder().setKey(copyFromUtf8("z")).setRangeEnd(copyFromUtf8("a"));
        var _ = via.propose(InternalRaftRequest.newBuilder()
                .setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName("role")));
        var _ = via.propose(InternalRaftRequest.newBuilder()
                .setAuthRoleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                        .setName("role")
                        .setPerm(emptyRange)));
        var _ = via.put("after", "value");
        cluster.runUntilIdle();
    }

    private static int permissionCount(TestMember member) {
        return Objects.requireNonNull(member.engine().machine().authStore().permissionsOf("role"))
                .size();
    }

    /// Makes `member` report an etcd release from its next connection on.
    private static void reportAsEtcd(InMemoryCluster cluster, TestMember member, String release) throws Exception {
        cluster.reportsOwnVersions = true;
        cluster.releaseOverrides.put(member.id(), release);
        cluster.time.advanceWithoutTick(1);
        cluster.heal();
    }

    @ParameterizedTest(name = "cluster {0} with etcd {1}")
    @CsvSource({"3.3, 3.3.27, 1, false", "3.3, 3.5.37, 0, true", "3.4, 3.4.23, 1, true", "3.4, 3.4.45, 0, false"})
    void entryIsAppliedByRulesOfEtcdPeersRelease(
            String version, String etcdRelease, int expectedPermissions, boolean dropped) throws Exception {
        try (var cluster = InMemoryCluster.startedAt(version, List.of("a", "b", "c"))) {
            var goMember = cluster.leader();
            var ceteraMember = cluster.follower();
            reportAsEtcd(cluster, goMember, etcdRelease);
            proposeEmptyPermission(cluster, goMember);
            cluster.advanceTime(500);

            assertThat(permissionCount(ceteraMember)).isEqualTo(expectedPermissions);
            assertThat(ceteraMember.state().firstIndex() > 1)
                    .as("the entry is dropped from the log")
                    .isEqualTo(dropped);
        }
    }

    @Test
    void releaseDependentEntryWaitsUntilPeerReleasesAreKnown() throws Exception {
        try (var cluster = InMemoryCluster.startedAt("3.3", List.of("a", "b", "c"))) {
            var goMember = cluster.leader();
            var ceteraMember = cluster.follower();
            reportAsEtcd(cluster, goMember, "3.5.37");
            cluster.advanceTime(500);
            ceteraMember.stop();
            cluster.reportsVersion = _ -> false;
            proposeEmptyPermission(cluster, goMember);
            ceteraMember.start();
            cluster.advanceTime(3_000);
            assertThat(ceteraMember.state().status().commit())
                    .isGreaterThan(ceteraMember.state().appliedIndex());
            assertThat(ceteraMember.get("after")).isNull();

            cluster.reportsVersion = _ -> true;
            cluster.advanceTime(2_000);
            assertThat(ceteraMember.get("after")).isEqualTo("value");
            assertThat(permissionCount(ceteraMember)).isZero();
        }
    }

    @Test
    void theReleaseOfAnUnreachableEtcdMemberComesFromAnotherMember() throws Exception {
        try (var cluster = InMemoryCluster.startedAt("3.3", List.of("a", "b", "c"))) {
            var leader = cluster.leader();
            var goMember = cluster.follower();
            var restarted = cluster.members.values().stream()
                    .filter(member -> member != leader && member != goMember)
                    .findFirst()
                    .orElseThrow();
            reportAsEtcd(cluster, goMember, "3.5.37");
            cluster.advanceTime(500);
            goMember.kill();
            restarted.stop();
            restarted.start();
            cluster.advanceTime(2_000);
            proposeEmptyPermission(cluster, leader);

            assertThat(restarted.get("after")).isEqualTo("value");
            assertThat(permissionCount(restarted)).isZero();
        }
    }

    @ParameterizedTest(name = "named {0} with etcd {1}")
    @CsvSource({"3.7, , 3.7.0", "3.7, 3.4.23, 3.4.0", "3.3, 3.7.5, 3.3.0"})
    void theProvisionalVersionHasTheFeaturesOfTheLowestRelease(
            String initialRelease, String etcdRelease, String usableVersion) throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "missing")) {
            cluster.reportsOwnVersions = true;
            for (var name : List.of("a", "b")) {
                cluster.member(name).configure("initial-cluster-release", initialRelease);
                cluster.member(name).start();
            }
            if (etcdRelease != null) {
                reportAsEtcd(cluster, cluster.member("b"), etcdRelease);
            }
            cluster.advanceTime(5_000);
            var ceteraMember = cluster.member("a");
            var put = RequestOp.newBuilder()
                    .setRequestPut(SteppedEngine.put("nested", "value", 0).getPut());
            var nested =
                    RequestOp.newBuilder().setRequestTxn(TxnRequest.newBuilder().addSuccess(put));
            var _ = ceteraMember.propose(InternalRaftRequest.newBuilder()
                    .setTxn(TxnRequest.newBuilder().addSuccess(nested)));
            cluster.runUntilIdle();

            assertThat(ceteraMember.node().clusterVersion()).isEqualTo("3.0.0");
            assertThat(ceteraMember.state().usableVersion()).isEqualTo(Version.parse(usableVersion));
            assertThat(ceteraMember.state().release())
                    .isEqualTo(Releases.presentedAt(Version.parse(usableVersion), Releases.OLDEST));
            assertThat(ceteraMember.get("nested")).isEqualTo("value");
        }
    }
}
