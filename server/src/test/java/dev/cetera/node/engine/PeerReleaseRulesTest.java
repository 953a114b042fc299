package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.node.engine.InMemoryCluster.One;
import dev.cetera.version.Version;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Entries on which etcd's releases disagree follow the release that the etcd members report.
class PeerReleaseRulesTest {
    /// Proposes a role, a permission without keys for it, and a put.
    private static void proposeEmptyPermission(InMemoryCluster cluster, One through) throws Exception {
        var empty =
                Permission.newBuilder().setKey(ByteString.copyFromUtf8("z")).setRangeEnd(ByteString.copyFromUtf8("a"));
        var _ = through.propose(InternalRaftRequest.newBuilder()
                .setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName("role")));
        var _ = through.propose(InternalRaftRequest.newBuilder()
                .setAuthRoleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                        .setName("role")
                        .setPerm(empty)));
        var _ = through.put("after", "value");
        cluster.settle();
    }

    private static int permissions(One one) {
        return Objects.requireNonNull(one.engine().machine().accounts().permissionsOf("role"))
                .size();
    }

    /// Makes `one` report an etcd release from its next connection on.
    private static void reportAsEtcd(InMemoryCluster cluster, One one, String release) throws Exception {
        cluster.reportsTruly = true;
        cluster.fixedReleases.put(one.id(), release);
        cluster.time.skip(1);
        cluster.heal();
    }

    @ParameterizedTest(name = "cluster {0} with etcd {1}")
    @CsvSource({"3.3, 3.3.27, 1, false", "3.3, 3.5.37, 0, true", "3.4, 3.4.23, 1, true", "3.4, 3.4.45, 0, false"})
    void anEntryHasTheEffectThatItHasAtTheEtcdMember(String version, String etcd, int stored, boolean dropped)
            throws Exception {
        try (var cluster = InMemoryCluster.startedAt(version, List.of("a", "b", "c"))) {
            var go = cluster.leader();
            var ours = cluster.follower();
            reportAsEtcd(cluster, go, etcd);
            proposeEmptyPermission(cluster, go);
            cluster.pass(500);

            assertThat(permissions(ours)).isEqualTo(stored);
            assertThat(ours.state().firstIndex() > 1)
                    .as("the entry is dropped from the log")
                    .isEqualTo(dropped);
        }
    }

    @Test
    void aMemberWaitsUntilItKnowsTheReleases() throws Exception {
        try (var cluster = InMemoryCluster.startedAt("3.3", List.of("a", "b", "c"))) {
            var go = cluster.leader();
            var ours = cluster.follower();
            reportAsEtcd(cluster, go, "3.5.37");
            cluster.pass(500);
            ours.stop();
            cluster.reportsVersion = _ -> false;
            proposeEmptyPermission(cluster, go);
            ours.start();
            cluster.pass(3_000);
            assertThat(ours.state().status().commit())
                    .isGreaterThan(ours.state().appliedIndex());
            assertThat(ours.get("after")).isNull();

            cluster.reportsVersion = _ -> true;
            cluster.pass(2_000);
            assertThat(ours.get("after")).isEqualTo("value");
            assertThat(permissions(ours)).isZero();
        }
    }

    @Test
    void theReleaseOfAnUnreachableEtcdMemberComesFromAnotherMember() throws Exception {
        try (var cluster = InMemoryCluster.startedAt("3.3", List.of("a", "b", "c"))) {
            var leader = cluster.leader();
            var go = cluster.follower();
            var restarted = cluster.all.values().stream()
                    .filter(one -> one != leader && one != go)
                    .findFirst()
                    .orElseThrow();
            reportAsEtcd(cluster, go, "3.5.37");
            cluster.pass(500);
            go.kill();
            restarted.stop();
            restarted.start();
            cluster.pass(2_000);
            proposeEmptyPermission(cluster, leader);

            assertThat(restarted.get("after")).isEqualTo("value");
            assertThat(permissions(restarted)).isZero();
        }
    }

    @ParameterizedTest(name = "named {0} with etcd {1}")
    @CsvSource({"3.7, , 3.7.0", "3.7, 3.4.23, 3.4.0", "3.3, 3.7.5, 3.3.0"})
    void theProvisionalVersionHasTheFeaturesOfTheLowestRelease(String named, String etcd, String usable)
            throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "missing")) {
            cluster.reportsTruly = true;
            for (var name : List.of("a", "b")) {
                cluster.one(name).configure("initial-cluster-release", named);
                cluster.one(name).start();
            }
            if (etcd != null) {
                reportAsEtcd(cluster, cluster.one("b"), etcd);
            }
            cluster.pass(5_000);
            var ours = cluster.one("a");
            var put = RequestOp.newBuilder()
                    .setRequestPut(SteppedEngine.put("nested", "value", 0).getPut());
            var nested =
                    RequestOp.newBuilder().setRequestTxn(TxnRequest.newBuilder().addSuccess(put));
            var _ = ours.propose(InternalRaftRequest.newBuilder()
                    .setTxn(TxnRequest.newBuilder().addSuccess(nested)));
            cluster.settle();

            assertThat(ours.node().clusterVersion()).isEqualTo("3.0.0");
            assertThat(ours.state().usableVersion()).isEqualTo(Version.parse(usable));
            assertThat(ours.get("nested")).isEqualTo("value");
        }
    }
}
