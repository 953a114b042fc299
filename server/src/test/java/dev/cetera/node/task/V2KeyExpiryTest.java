package dev.cetera.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Message.Payload;
import dev.cetera.raft.Message.Propose;
import dev.cetera.v2.V2Outcome;
import dev.cetera.v2.V2Store;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class V2KeyExpiryTest {
    private static final String LOCK = "/1/lock";

    /// Proposes a key with a TTL, as a Go member does for a v2 client.
    private static void lock(InMemoryCluster cluster, long endUnixNanos) throws Exception {
        var leader = cluster.leader().engine();
        var request = V2Store.request(7, "PUT")
                .setPath(LOCK)
                .setVal("mine")
                .setExpiration(endUnixNanos)
                .build();
        var payload = new Payload(EntryType.NORMAL, request.toByteArray());
        boolean admitted = leader.receiver()
                .receive(new Propose(
                        leader.state().memberId(), cluster.follower().id(), List.of(payload)));
        assertThat(admitted).isTrue();
        cluster.settle();
    }

    private static boolean isLocked(InMemoryCluster.One one) throws IOException {
        var tree = new V2Store();
        tree.recover(one.engine().machine().saveLegacy());
        return tree.get(LOCK, V2Store.Depth.CHILDREN, 0) instanceof V2Outcome.Done;
    }

    @Test
    void aKeyEndsOnAllMembersAndWhereNoneEndsNothingIsProposed() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            lock(cluster, cluster.time.unixNanos() + 1_000_000_000);
            long before = cluster.leader().state().status().lastIndex();
            cluster.pass(900);
            assertThat(cluster.leader().state().status().lastIndex()).isEqualTo(before);
            for (var one : cluster.all.values()) {
                assertThat(isLocked(one)).isTrue();
            }
            cluster.pass(1_100);
            for (var one : cluster.all.values()) {
                assertThat(isLocked(one)).isFalse();
            }
            long last = cluster.leader().state().status().lastIndex();
            cluster.pass(2_000);
            assertThat(cluster.leader().state().status().lastIndex()).isEqualTo(last);
        }
    }
}
