package dev.cetera.lab.interop.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// Restores whose flags differ from those of the member, with `ceteractl` and with etcdutl.
@Tag("interop")
class RestoreMistakesInteropTest {
    private static final Program CETERA = Program.underTest().withDefaultRelease();

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Path backup() {
        return scope.directory().resolve("backup.db");
    }

    /// Saves a snapshot in which `state` is `good`, changes that key, and kills the member.
    private void saveAndSpoil(Member member) throws Exception {
        var ctl = Ceteractl.forMember(member);
        ctl.runOk("put state good");
        ctl.runOk("snapshot save " + backup());
        ctl.runOk("put state bad");
        member.kill();
    }

    private void restore(String tool, Member member, String flags) throws Exception {
        Directories.delete(member.dataDir());
        var arguments = "snapshot restore " + backup() + " --data-dir=" + member.dataDir() + flags;
        RestoreTool.run(tool, scope.directory(), arguments);
    }

    private static void assertRestored(Member member) {
        assertThat(Ceteractl.forMember(member).runOk("get state --print-value-only"))
                .isEqualTo("good\n");
    }

    @ParameterizedTest
    @Variants(eachChange = "etcdutl", daily = "ceteractl")
    void restoreWithoutWalDirIsRefusedBesideTheOldWalAndServedWithoutIt(String tool) throws Exception {
        var walDir = scope.directory().resolve("fast-disk");
        var cetera = CETERA.withFlags("--wal-dir=" + walDir);
        var member = scope.closing(Cluster.of(scope.directory(), 1))
                .start(List.of(cetera))
                .member(0);
        saveAndSpoil(member);
        restore(
                tool,
                member,
                " --name=m1 --initial-advertise-peer-urls=%1$s --initial-cluster=m1=%1$s".formatted(member.peerUrl()));

        member.launch(cetera);
        assertThat(member.awaitExit()).isOne();
        assertThat(member.logTail()).contains(walDir.toString(), "member/wal", "would undo the restore");

        Files.move(walDir, walDir.resolveSibling("aside"));
        member.start(cetera);
        assertRestored(member);
        member.terminate();
        member.start(Program.etcd("3.7"), "--wal-dir=" + walDir);
        assertRestored(member);
    }

    @ParameterizedTest
    @Variants(eachChange = "ceteractl", daily = "etcdutl")
    void hostsThatAreRestoredWithoutMembersDoNotBothServe(String tool) throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 2));
        var source = scope.closing(Member.create(scope.directory(), "source")).start(CETERA);
        saveAndSpoil(source);
        var first = cluster.member(0);
        var second = cluster.member(1);
        for (var member : cluster.members()) {
            restore(tool, member, "");
        }

        first.launch(CETERA);
        second.launch(CETERA);
        cluster.eventually("one of them ends", () -> !first.isAlive() || !second.isAlive());
        assertThat((first.isAlive() ? second : first).logTail()).contains("each host would be a cluster of its own");
        first.kill();
        second.kill();

        restore(tool, first, "");
        restore(tool, second, "");
        first.start(CETERA);
        assertRestored(first);
        assertThat(first.logFrom(0)).contains("although --initial-cluster names other hosts");
        // etcd has no such check.
        second.start(Program.etcd("3.7"));
        var both = Ceteractl.OFFLINE.withFlags("--endpoints=" + first.endpoint() + "," + second.endpoint());
        var check = both.run("cluster check");
        assertThat(check.code()).isOne();
        assertThat(check.out()).contains("two processes with the member ID 8e9e05c52164694d");
        assertThat(both.doctor("").messages("split-cluster"))
                .singleElement()
                .asString()
                .contains("two processes");

        var aliases = first.endpoint() + "," + first.endpoint().replace("127.0.0.1", "localhost");
        assertThat(Ceteractl.OFFLINE.withFlags("--endpoints=" + aliases).runOk("cluster check"))
                .contains("passed");
    }

    @Test
    @Tag("release")
    void hostsThatAreRestoredInTurnWithTheOldIdsFormOneCluster() throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 3)).start(List.of(CETERA, CETERA, CETERA));
        var flags = " --bump-revision=0 --initial-cluster="
                + String.join(
                        ",",
                        cluster.members().stream()
                                .map(member -> member.name() + "=" + member.peerUrl())
                                .toList());
        // The old members elect a new leader, which does not remember the log of the first.
        var first = cluster.member(0);
        cluster.moveLeader(first);
        saveAndSpoil(first);
        for (var member : cluster.members()) {
            member.kill();
            restore(
                    "ceteractl",
                    member,
                    flags + " --name=" + member.name() + " --initial-advertise-peer-urls=" + member.peerUrl());
            long offset = member.logLength();
            member.launch(CETERA);
            if (member != cluster.member(2)) {
                cluster.eventually("it waits", () -> member.logFrom(offset).contains("does not vote, and is waiting"));
            }
        }
        cluster.awaitConvergence();
        cluster.members().forEach(RestoreMistakesInteropTest::assertRestored);
    }
}
