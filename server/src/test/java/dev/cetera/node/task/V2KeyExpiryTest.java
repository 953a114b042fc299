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
    private static void lock(InMemoryCluster cluster, long expiryUnixNanos) throws Exception {
        var leader = cluster.leader().engine();
        var request = V2Store.request(7, "PUT")
                .setPath(LOCK)
                .setVal("mine")
                .setExpiration(expiryUnixNanos)
                .build();
        var payload = new Payload(EntryType.NORMAL, request.toByteArray());
        boolean admitted = leader.receiver()
                .receive(new Propose(
                        leader.state().memberId(), cluster.follower().id(), List.of(payload)));
        assertThat(admitted).isTrue();
        cluster.runUntilIdle();
    }

    private static boolean isLocked(InMemoryCluster.TestMember member) throws IOException {
        var v2Store = new V2Store();
        v2Store.recover(member.engine().machine().saveV2Store());
        return v2Store.get(LOCK, V2Store.Depth.CHILDREN, 0) instanceof V2Outcome.Success;
    }

    @Test
    void keyExpiresOnAllMembersAndSyncIsProposedOnlyThen() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            lock(cluster, cluster.time.unixNanos() + 1_000_000_000);
            long indexBefore = cluster.leader().state().status().lastIndex();
            cluster.advanceTime(900);
            assertThat(cluster.leader().state().status().lastIndex()).isEqualTo(indexBefore);
            for (var member : cluster.members.values()) {
                assertThat(isLocked(member)).isTrue();
            }
            cluster.advanceTime(1_100);
            for (var member : cluster.members.values()) {
                assertThat(isLocked(member)).isFalse();
            }
            long indexAfterExpiry = cluster.leader().state().status().lastIndex();
            cluster.advanceTime(2_000);
            assertThat(cluster.leader().state().status().lastIndex()).isEqualTo(indexAfterExpiry);
        }
    }
}
