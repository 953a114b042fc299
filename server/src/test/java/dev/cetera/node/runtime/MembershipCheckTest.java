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
    private static final String FOUR = "a=http://a:2380,b=http://b:2380,c=http://c:2380,d=http://d:2380";

    private static void add(InMemoryCluster cluster, long id) throws Exception {
        var member = Member.of(id, List.of("http://d:2380"), "");
        cluster.leader().engine().proposer().reconfigure(request -> Members.add(request, member), Callback.ignoring());
        cluster.pass(200);
    }

    /// Starts `d` as member 0x4d. It receives nothing.
    private static InMemoryCluster.One emptyMember(InMemoryCluster cluster) throws Exception {
        add(cluster, 0x4d);
        var one = cluster.add("d", FOUR);
        one.config = one.config.withClustering(Clustering.DEFAULTS.withBeginning(Clustering.Beginning.JOIN));
        one.start();
        one.paused = true;
        cluster.cutOff(one);
        return one;
    }

    private static void check(InMemoryCluster cluster, InMemoryCluster.One one, int rounds) {
        var check = new MembershipCheck(one.state(), one.engine().shutdown()::fail, one.config, cluster.peerClient);
        for (int i = 0; i < rounds; i++) {
            check.round();
        }
    }

    @Test
    void anEmptyMemberStopsOnceItsIdIsReplaced() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var one = emptyMember(cluster);
            check(cluster, one, 10);
            assertThat(one.fatal).as("while it is listed").isEmpty();

            cluster.leader()
                    .engine()
                    .proposer()
                    .reconfigure(request -> Members.remove(request, 0x4d), Callback.ignoring());
            cluster.pass(200);
            add(cluster, 0x4e);
            check(cluster, one, MembershipCheck.CONFIRMATIONS - 1);
            assertThat(one.fatal).as("before it is confirmed").isEmpty();
            check(cluster, one, MembershipCheck.CONFIRMATIONS);

            assertThat(one.fatal.removeFirst())
                    .isInstanceOf(StartException.class)
                    .hasMessageStartingWith("member 4d is not a member of cluster")
                    .hasMessageContaining("; to join them, move ");
            one.kill();
        }
    }

    @Test
    void aMemberOfAnotherClusterStopsIfMostPeersServeTheirOwn() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            // Other members in the flags give another cluster ID.
            var one = cluster.add("d", FOUR);
            one.start();
            var stopped = List.of(cluster.one("b"), cluster.one("c"));
            stopped.forEach(InMemoryCluster.One::kill);
            check(cluster, one, 10);
            assertThat(one.fatal).as("with one of three peers").isEmpty();

            cluster.cutOff(one);
            for (var peer : stopped) {
                peer.start();
            }
            cluster.pass(500);
            check(cluster, one, MembershipCheck.CONFIRMATIONS);

            assertThat(one.fatal.removeFirst())
                    .hasMessageContaining(
                            "(cluster ID mismatch); to join them, run 'member add d --peer-urls=http://d:2380'");
            one.kill();
        }
    }
}
