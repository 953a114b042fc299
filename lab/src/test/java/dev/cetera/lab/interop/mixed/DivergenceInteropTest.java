package dev.cetera.lab.interop.mixed;

import static dev.cetera.lab.interop.mixed.MixedCluster.CETERA;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Evidence;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A Cetera member is restored from an older backup than its two peers.
@Tag("interop")
class DivergenceInteropTest {
    @RegisterExtension
    final Evidence evidence = new Evidence();

    /// Each kind of peer reports its progress in another way.
    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"etcd-3.3", "etcd-3.7", "cetera"})
    void aMemberThatDiffersFromTheMajorityStopsServing(String kind) throws Exception {
        var peer = kind.equals("cetera") ? CETERA : Program.named(kind);
        Path older = evidence.directory().resolve("older.db");
        Path newer = evidence.directory().resolve("newer.db");
        try (var source = Member.in(evidence.directory(), "source").start(peer)) {
            Tools.etcdctl(source, "put", "first", "1");
            Tools.etcdctl(source, "snapshot", "save", older.toString());
            Tools.etcdctl(source, "put", "second", "2");
            Tools.etcdctl(source, "snapshot", "save", newer.toString());
        }
        var cluster = evidence.closing(Cluster.of(evidence.directory(), 3));
        var odd = cluster.member(2);
        for (var member : cluster.members()) {
            Tools.restore(member == odd ? older : newer, cluster, member);
            member.launch(member == odd ? CETERA : peer);
        }

        cluster.eventually(
                "the member finds the difference", () -> odd.logFrom(0).contains("has diverged from the majority"));
        cluster.eventually("the member fails /health", () -> odd.get("/health").statusCode() == 503);
        assertThat(odd.logFrom(0)).contains("this member has revision 2", " has revision 3");
        assertThat(odd.get("/readyz").body()).contains("data_corruption failed: this member has revision 2");
        assertThat(odd.get("/livez").statusCode()).isEqualTo(200);
        assertThatThrownBy(() -> Session.anonymous(cluster, odd).keys())
                .hasMessage("UNAVAILABLE: etcdserver: member has diverged from the cluster");
        for (var member : cluster.others(odd)) {
            member.awaitHealthy(Cluster.PATIENCE);
            assertThat(Session.anonymous(cluster, member).keys()).containsExactly("first", "second");
        }
    }
}
