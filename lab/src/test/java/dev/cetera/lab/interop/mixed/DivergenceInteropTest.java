package dev.cetera.lab.interop.mixed;

import static dev.cetera.lab.interop.mixed.MixedCluster.CETERA;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A Cetera member is restored from an older backup than its two peers.
@Tag("interop")
class DivergenceInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    /// Each kind of peer reports its progress in another way.
    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"etcd-3.3", "etcd-3.7", "cetera"})
    void memberWithDivergedDataStopsServing(String kind) throws Exception {
        var peer = kind.equals("cetera") ? CETERA : Program.named(kind);
        Path olderSnapshot = scope.directory().resolve("older.db");
        Path newerSnapshot = scope.directory().resolve("newer.db");
        try (var source = Member.create(scope.directory(), "source").start(peer)) {
            Tools.etcdctl(source, "put", "first", "1");
            Tools.etcdctl(source, "snapshot", "save", olderSnapshot.toString());
            Tools.etcdctl(source, "put", "second", "2");
            Tools.etcdctl(source, "snapshot", "save", newerSnapshot.toString());
        }
        var cluster = scope.closing(Cluster.of(scope.directory(), 3));
        var diverged = cluster.member(2);
        for (var member : cluster.members()) {
            Tools.restore(member == diverged ? olderSnapshot : newerSnapshot, cluster, member);
            member.launch(member == diverged ? CETERA : peer);
        }

        cluster.eventually(
                "the member finds the difference",
                () -> diverged.logFrom(0).contains("has diverged from the majority"));
        cluster.eventually(
                "the member fails /health", () -> diverged.get("/health").statusCode() == 503);
        assertThat(diverged.logFrom(0)).contains("this member has revision 2", " has revision 3");
        assertThat(diverged.get("/readyz").body()).contains("data_corruption failed: this member has revision 2");
        assertThat(diverged.get("/livez").statusCode()).isEqualTo(200);
        assertThatThrownBy(() -> Session.anonymous(cluster, diverged).keys())
                .hasMessage("UNAVAILABLE: etcdserver: member has diverged from the cluster");
        for (var member : cluster.membersExcept(diverged)) {
            member.awaitHealthy(Cluster.WAIT_TIMEOUT);
            assertThat(Session.anonymous(cluster, member).keys()).containsExactly("first", "second");
        }
    }
}
