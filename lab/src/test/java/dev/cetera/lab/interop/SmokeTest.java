package dev.cetera.lab.interop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The only interoperability test that runs without `--interop`: `bin/cetera`, Debian's etcd and etcdctl together.
@Tag("smoke")
class SmokeTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void ceteraLeadsAndFollowsEtcdAndRejoinsAfterKillNine() throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 3));
        cluster.start(List.of(Program.underTestWithoutTraining(), Program.etcd(), Program.etcd()));
        var cetera = cluster.member(0);
        var etcd = cluster.member(1);
        var throughCetera = new Etcdctl(cetera, scope.directory());
        var throughEtcd = new Etcdctl(etcd, scope.directory());

        cluster.moveLeader(cetera);
        throughEtcd.runOk("put", "a", "1");
        assertThat(throughCetera.runOk("get", "a", "--print-value-only").strip())
                .isEqualTo("1");

        cluster.moveLeader(etcd);
        throughCetera.runOk("put", "b", "2");
        cetera.kill();
        throughEtcd.runOk("put", "c", "3");
        cetera.start(cetera.program());

        assertThat(throughCetera
                        .runOk("get", "", "--prefix", "--print-value-only")
                        .lines())
                .containsExactly("1", "2", "3");
        cluster.awaitConvergence();
    }
}
