package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.node.engine.InMemoryCluster.TestMember;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RemovalNoticesTest {
    private final InMemoryCluster cluster;
    private final TestMember leader;
    private final TestMember follower;

    /// A member that has left for a cluster of its own.
    private final long recoveredId;

    RemovalNoticesTest() throws Exception {
        cluster = InMemoryCluster.started("a", "b", "c");
        leader = cluster.leader();
        recoveredId = cluster.follower().id();
        cluster.follower().stop();
        follower = cluster.follower();
    }

    @AfterEach
    void close() throws Exception {
        cluster.close();
    }

    private void sendNotices(int seconds) throws Exception {
        for (int i = 0; i < seconds; i++) {
            for (var member : List.of(leader, follower)) {
                if (member.engine != null) {
                    member.engine().receiver().removed(recoveredId);
                }
            }
            cluster.advanceTime(1_000);
        }
    }

    private static double splitPeers(TestMember member) {
        return member.engine().environment().metrics().cluster.splitPeers.value();
    }

    private void assertBothRun(int expectedSplitPeers) {
        for (var member : List.of(leader, follower)) {
            assertThat(member.removalCount).isZero();
            assertThat(splitPeers(member)).isEqualTo(expectedSplitPeers);
            assertThat(member.node().report().getFaultsList())
                    .filteredOn(fault -> fault.contains("second cluster"))
                    .hasSize(expectedSplitPeers);
        }
    }

    @Test
    void quorumContinuesAndReportsTheSplitWhileItLasts() throws Exception {
        sendNotices(40);
        assertBothRun(1);
        cluster.advanceTime(31_000);
        assertBothRun(0);
    }

    @Test
    void memberOfTheQuorumCanRestartDuringTheSplit() throws Exception {
        sendNotices(1);
        leader.stop();
        sendNotices(10);
        leader.start();
        sendNotices(10);
        assertBothRun(1);
    }

    @Test
    void memberThatLagsWaitsForItsLog() throws Exception {
        follower.stalledStages.add(Engine.Stage.APPLY);
        leader.put("key", "value");
        cluster.runUntilIdle();
        sendNotices(10);
        assertThat(splitPeers(follower)).isZero();
        follower.stalledStages.clear();
        sendNotices(1);
        assertBothRun(1);
    }

    @Test
    void rememberedLeaderDoesNotRefuteANotice() throws Exception {
        cluster.partition(follower);
        sendNotices(6);
        assertThat(List.of(leader.removalCount, follower.removalCount)).containsOnly(1);
    }

    @Test
    void noticeFromAnotherPeerStillStopsAMember() throws Exception {
        sendNotices(1);
        follower.engine().receiver().removed(leader.id());
        assertThat(follower.removalCount).isOne();
    }

    @Test
    void membersThatReturnAfterARecoveryElectNoLeader() throws Exception {
        for (var member : List.of(leader, follower)) {
            member.stop();
            member.start();
        }
        sendNotices(6);
        for (var member : List.of(leader, follower)) {
            assertThat(member.removalCount).isOne();
            assertThat(member.publishCount).isZero();
        }
    }
}
