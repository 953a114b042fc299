package dev.cetera.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.Members;
import dev.cetera.config.Clustering;
import dev.cetera.node.Callback;
import dev.cetera.node.StartException;
import dev.cetera.node.engine.InMemoryCluster;
import java.util.List;
import org.junit.jupiter.api.Test;

class MembershipCheckTest {
    private static final String FOUR_MEMBERS = "a=http://a:2380,b=http://b:2380,c=http://c:2380,d=http://d:2380";

    private static void addMember(InMemoryCluster cluster, long id) throws Exception {
        var member = Member.of(id, List.of("http://d:2380"), "");
        cluster.leader().engine().proposer().reconfigure(requestId -> Members.add(requestId, member), Callback.noop());
        cluster.advanceTime(200);
    }

    /// Starts `d` as member 0x4d. It receives nothing.
    private static InMemoryCluster.TestMember startEmptyMember(InMemoryCluster cluster) throws Exception {
        addMember(cluster, 0x4d);
        var joiner = cluster.add("d", FOUR_MEMBERS);
        joiner.config = joiner.config.withClustering(Clustering.DEFAULTS.withBeginning(Clustering.Beginning.JOIN));
        joiner.start();
        joiner.paused = true;
        cluster.partition(joiner);
        return joiner;
    }

    private static void runChecks(InMemoryCluster cluster, InMemoryCluster.TestMember joiner, int rounds) {
        var check = new MembershipCheck(
                joiner.state(), joiner.engine().shutdown()::fail, joiner.config, cluster.peerClient);
        for (int i = 0; i < rounds; i++) {
            check.check();
        }
    }

    @Test
    void anEmptyMemberStopsOnceItsIdIsReplaced() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var joiner = startEmptyMember(cluster);
            runChecks(cluster, joiner, 10);
            assertThat(joiner.fatalErrors).as("while it is listed").isEmpty();

            cluster.leader()
                    .engine()
                    .proposer()
                    .reconfigure(requestId -> Members.remove(requestId, 0x4d), Callback.noop());
            cluster.advanceTime(200);
            addMember(cluster, 0x4e);
            runChecks(cluster, joiner, MembershipCheck.CONFIRMATIONS - 1);
            assertThat(joiner.fatalErrors).as("before it is confirmed").isEmpty();
            runChecks(cluster, joiner, MembershipCheck.CONFIRMATIONS);

            assertThat(joiner.fatalErrors.removeFirst())
                    .isInstanceOf(StartException.class)
                    .hasMessageStartingWith("member 4d is not a member of cluster")
                    .hasMessageContaining("; to join them, move ");
            joiner.kill();
        }
    }

    @Test
    void memberStopsIfMostPeersHaveAnotherClusterId() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            // Other members in the flags give another cluster ID.
            var joiner = cluster.add("d", FOUR_MEMBERS);
            joiner.start();
            var stopped = List.of(cluster.member("b"), cluster.member("c"));
            stopped.forEach(InMemoryCluster.TestMember::kill);
            runChecks(cluster, joiner, 10);
            assertThat(joiner.fatalErrors).as("with one of three peers").isEmpty();

            cluster.partition(joiner);
            for (var peer : stopped) {
                peer.start();
            }
            cluster.advanceTime(500);
            runChecks(cluster, joiner, MembershipCheck.CONFIRMATIONS);

            assertThat(joiner.fatalErrors.removeFirst())
                    .hasMessageContaining(
                            "(cluster ID mismatch); to join them, run 'member add d --peer-urls=http://d:2380'");
            joiner.kill();
        }
    }
}
