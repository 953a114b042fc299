package dev.cetera.lab.interop.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.Writers;
import dev.cetera.lab.cluster.Writers.Pace;
import dev.cetera.testkit.TestScope;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Members are added, removed and switched between Go and Cetera during writes.
@Tag("interop")
class MembershipInteropTest {
    private static final Program CETERA = Program.underTest();
    private static final Program ETCD = Program.etcd();
    private static final int WRITES_PER_STEP = 25;

    @RegisterExtension
    final TestScope scope = new TestScope();

    /// A new Cetera member replaces a Go member, then a new Go member replaces a Cetera member.
    @Test
    void goAndCeteraMembersReplaceEachOtherUnderWrites() throws Exception {
        Cluster cluster = scope.closing(Cluster.of(scope.directory(), 3)).start(List.of(ETCD, CETERA, ETCD));
        try (Writers writers = Writers.start(cluster.members(), Pace.LIGHT, 2)) {
            Member goMember = cluster.member(0);
            replace(cluster, goMember, cluster.member(1), "m4", CETERA);
            assertLogsItsRemoval(goMember);
            writers.awaitMore(WRITES_PER_STEP);

            Member ceteraMember = cluster.member(0);
            assertThat(ceteraMember.program()).isEqualTo(CETERA);
            replace(cluster, ceteraMember, cluster.member(1), "m5", ETCD);
            assertLogsItsRemoval(ceteraMember);
            writers.awaitMore(WRITES_PER_STEP);

            writers.stop();
            cluster.awaitConvergence();
            cluster.members().forEach(writers::verify);
        }
    }

    /// Removes a member, which exits with code 0, and adds a new one.
    private static void replace(Cluster cluster, Member oldMember, Member contact, String name, Program program)
            throws Exception {
        cluster.remove(oldMember, contact);
        assertThat(oldMember.awaitExit()).as(oldMember.logTail()).isZero();
        cluster.add(name, contact).start(program);
    }

    private static void assertLogsItsRemoval(Member member) throws Exception {
        assertThat(Files.readString(member.log()))
                .contains("the member has been permanently removed from the cluster")
                .contains("the data-dir used by this member must be removed");
    }

    /// A member stops and the other implementation takes over its data directory. This is done in both
    /// directions, during writes.
    @Test
    @Tag("release")
    void goAndCeteraTakeOverEachOthersDataDirInALiveCluster() throws Exception {
        Cluster cluster = scope.closing(Cluster.of(scope.directory(), 3)).start(List.of(ETCD, CETERA, CETERA));
        try (Writers writers = Writers.start(cluster.members(), Pace.LIGHT, 3)) {
            for (int index = 0; index < 2; index++) {
                Member member = cluster.member(index);
                Program nextProgram = member.program().equals(CETERA) ? ETCD : CETERA;
                writers.awaitMore(WRITES_PER_STEP);
                member.terminate();
                member.start(nextProgram);
                cluster.moveLeader(member);
                writers.awaitMore(WRITES_PER_STEP);
            }
            Member killed = cluster.member(1);
            killed.kill();
            killed.start(CETERA);
            writers.awaitMore(WRITES_PER_STEP);

            writers.stop();
            cluster.awaitConvergence();
            cluster.members().forEach(writers::verify);
        }
    }
}
