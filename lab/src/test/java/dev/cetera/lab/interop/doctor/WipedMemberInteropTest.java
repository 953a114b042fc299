package dev.cetera.lab.interop.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.testkit.TestScope;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A Cetera member that loses its disk in a cluster with a Go leader.
@Tag("interop")
class WipedMemberInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void wipedMemberFailsToStartCleanlyAndRejoinsWhenReadded() throws Exception {
        var go = Program.etcd("3.7").withFlags("--strict-reconfig-check=false");
        var cetera = Program.underTest().withFlags("--initial-cluster-release=3.7");
        var cluster = scope.closing(Cluster.of(scope.directory(), 3)).start(List.of(go, go, cetera));
        var wiped = cluster.member(2);
        var ctl = Ceteractl.forMember(cluster.member(0));
        cluster.moveLeader(cluster.member(0));
        Ceteractl.forMember(wiped).runOk("put key value");
        wiped.kill();
        Files.move(wiped.dataDir(), scope.directory().resolve("lost"));

        wiped.launch(cetera, "--initial-cluster-state=existing");

        assertThat(wiped.awaitExit()).isOne();
        assertThat(wiped.logTail())
                .contains("raft log was lost or truncated", "member remove")
                .doesNotContain("\tat ");
        assertThat(wiped.dataDir()).doesNotExist();

        ctl.runOk("member remove m3");
        ctl.runOk("member add m3 --peer-urls " + wiped.peerUrl());
        cluster.awaitListed(wiped);
        wiped.start(cetera, "--initial-cluster-state=existing");
        assertThat(Ceteractl.forMember(wiped).runOk("get key --print-value-only"))
                .isEqualTo("value\n");
    }
}
