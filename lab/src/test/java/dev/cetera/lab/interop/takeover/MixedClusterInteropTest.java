package dev.cetera.lab.interop.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.VerifyingWatcher;
import dev.cetera.lab.cluster.Writers;
import dev.cetera.lab.cluster.Writers.Pace;
import dev.cetera.testkit.TestScope;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Cetera and Go members in one cluster, under constant writes and a watch. Each member leads and
/// is killed, and no write or event is lost.
@Tag("interop")
class MixedClusterInteropTest {
    private static final Program CETERA = Program.underTest();
    private static final Program ETCD = Program.etcd();

    /// Enough to see that a change of leaders did not end the service.
    private static final int WRITES_PER_STEP = 25;

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void oneCeteraAndTwoGoMembersLoseNoWriteAcrossFailovers() throws Exception {
        electAndKillEachMember(List.of(ETCD, CETERA, ETCD));
    }

    @Test
    @Tag("release")
    void oneGoAndTwoCeteraMembersLoseNoWriteAcrossFailovers() throws Exception {
        electAndKillEachMember(List.of(CETERA, ETCD, CETERA));
    }

    private void electAndKillEachMember(List<Program> programs) throws Exception {
        Cluster cluster = scope.closing(Cluster.of(scope.directory(), programs.size()));
        cluster.start(programs);
        Writers writers = scope.closing(Writers.start(cluster.members(), Pace.LIGHT, 1));
        VerifyingWatcher verifyingWatcher = scope.closing(VerifyingWatcher.start(cluster.members(), 0));

        for (Member member : cluster.members()) {
            cluster.moveLeader(member);
            writers.awaitMore(WRITES_PER_STEP);
        }
        for (Member member : cluster.members()) {
            member.kill();
            cluster.leader();
            writers.awaitMore(WRITES_PER_STEP);
            member.start(member.program());
        }

        for (Member member : cluster.members()) {
            assertThat(member.get("/version").body()).contains("\"etcdcluster\":\"3.3.0\"");
        }
        writers.stop();
        cluster.awaitConvergence();
        for (Member member : cluster.members()) {
            writers.verify(member);
        }
        verifyingWatcher.verify(cluster.member(0), writers.writeLog().newestRevision());
        assertThat(verifyingWatcher.streamCount()).as("streams of the watch").isGreaterThan(1);
    }
}
