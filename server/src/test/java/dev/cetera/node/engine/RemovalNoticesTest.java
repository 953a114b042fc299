package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.cluster.MemberId;
import dev.cetera.config.Clustering;
import dev.cetera.node.apply.RemovalHandler;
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

    @Test
    void membersStopAlthoughTheyHaveAQuorum() throws Exception {
        sendNotices(1);
        assertThat(List.of(leader.removalCount, follower.removalCount)).containsOnly(1);
    }

    @Test
    void notifiedMemberCompletesNoQuorumWhileItStops() throws Exception {
        follower.engine().receiver().removed(recoveredId);
        var put = leader.put("key", "value");
        cluster.advanceTime(500);
        assertThat(put.values).isEmpty();
    }

    @Test
    void restartedMemberWaitsForALateNoticeAndServesIfNoneComes() throws Exception {
        follower.stop();
        follower.disk.put(follower.config.memberDir().resolve(RemovalHandler.MARKER_FILE), new byte[0]);
        follower.start();
        var put = leader.put("key", "value");
        cluster.advanceTime(4_500);
        assertThat(put.values).isEmpty();
        cluster.awaitReady();
        assertThat(follower.publishCount).isOne();
    }

    @Test
    void forcedMemberIgnoresItsFormerPeersAndReportsTheirCallsAfterARestart() throws Exception {
        long formerId = leader.id();
        leader.stop();
        follower.stop();
        var config = follower.config;
        follower.config = config.withClustering(config.clustering().withRestart(Clustering.Restart.ALONE));
        follower.start();
        follower.engine().receiver().removed(formerId);
        cluster.awaitReady();
        follower.engine().receiver().removed(formerId);
        assertThat(follower.removalCount).isZero();

        leader.config = leader.config.withClustering(follower.config.clustering());
        assertThatThrownBy(leader::start).hasMessageContaining("would create a second cluster");

        follower.stop();
        follower.config = config;
        follower.start();
        follower.engine().receiver().calledByRemoved(formerId);
        follower.engine().receiver().calledByRemoved(formerId + 1);
        cluster.advanceTime(100);
        var splitPeers = follower.engine().environment().metrics().cluster.splitPeers;
        assertThat(splitPeers.value()).isOne();
        assertThat(follower.node().report().getFaultsList())
                .singleElement()
                .asString()
                .contains(MemberId.text(formerId));
        cluster.time.advanceWithoutTick(600_000);
        cluster.advanceTime(100);
        assertThat(splitPeers.value()).isZero();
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
