package dev.cetera.lab.interop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.VerifyingWatcher;
import dev.cetera.lab.cluster.Writers;
import dev.cetera.lab.cluster.Writers.Pace;
import dev.cetera.testkit.Evidence;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Cetera and Go members in one cluster, under constant writes and a watch. Each member leads and
/// is killed, and no write or event is lost.
@Tag("interop")
class MixedClusterInteropTest {
    private static final Program OURS = Program.underTest();
    private static final Program ETCD = Program.etcd();

    /// Enough to see that a change of leaders did not end the service.
    private static final int SOME = 25;

    @RegisterExtension
    final Evidence evidence = new Evidence();

    @Test
    void oursAmongTwoEtcds() throws Exception {
        everyMemberLeadsAndEveryMemberIsKilled(List.of(ETCD, OURS, ETCD));
    }

    @Test
    void oneEtcdAmongTwoOfOurs() throws Exception {
        everyMemberLeadsAndEveryMemberIsKilled(List.of(OURS, ETCD, OURS));
    }

    private void everyMemberLeadsAndEveryMemberIsKilled(List<Program> programs) throws Exception {
        Cluster cluster = evidence.closing(Cluster.of(evidence.directory(), programs.size()));
        cluster.start(programs);
        Writers writers = evidence.closing(Writers.start(cluster.members(), Pace.LIGHT, 1));
        VerifyingWatcher verifyingWatcher = evidence.closing(VerifyingWatcher.start(cluster.members(), 0));

        for (Member member : cluster.members()) {
            cluster.moveLeader(member);
            writers.awaitMore(SOME);
        }
        for (Member member : cluster.members()) {
            member.kill();
            cluster.leader();
            writers.awaitMore(SOME);
            member.start(member.program());
        }

        for (Member member : cluster.members()) {
            assertThat(member.get("/version").body()).contains("\"etcdcluster\":\"3.3.0\"");
        }
        writers.stop();
        cluster.awaitSame();
        for (Member member : cluster.members()) {
            writers.verify(member);
        }
        verifyingWatcher.verify(cluster.member(0), writers.timeline().newestRevision());
        assertThat(verifyingWatcher.streams()).as("streams of the watch").isGreaterThan(1);
    }
}
