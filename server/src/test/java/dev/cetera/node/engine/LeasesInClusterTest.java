package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.engine.SteppedEngine.Kept;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Message.Payload;
import dev.cetera.raft.Message.Propose;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Leases over changes of leader: none is lost, and none ends before its time.
class LeasesInClusterTest {
    private static void grantTo(InMemoryCluster cluster, long lease, long seconds, String key) throws Exception {
        var granted = new Kept<Outcome<?>>();
        cluster.leader().engine().proposer().propose(SteppedEngine.grant(lease, seconds), granted);
        cluster.settle();
        cluster.leader().engine().proposer().propose(SteppedEngine.put(key, "value", lease), new Kept<>());
        cluster.settle();
        assertThat(granted.values).hasSize(1);
        assertThat(cluster.leader().get(key)).isEqualTo("value");
    }

    private static boolean has(InMemoryCluster.One one, long lease) {
        return one.engine().machine().leases().exists(lease);
    }

    @Test
    void onlyTheLeaderCountsAndEverybodyRevokes() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            grantTo(cluster, 7, 5, "key");
            for (var one : cluster.all.values()) {
                assertThat(one.engine().machine().leases().isPrimary()).isEqualTo(one.leads());
            }
            cluster.pass(4_500);
            assertThat(has(cluster.follower(), 7)).isTrue();
            cluster.pass(1_500);
            for (var one : cluster.all.values()) {
                assertThat(has(one, 7)).isFalse();
                assertThat(one.get("key")).isNull();
            }
        }
    }

    private static InternalRaftRequest.Builder corrupt(AlarmAction action) {
        return InternalRaftRequest.newBuilder()
                .setAlarm(AlarmRequest.newBuilder()
                        .setAction(action)
                        .setAlarm(AlarmType.CORRUPT)
                        .setMemberID(5));
    }

    @Test
    void whileRevocationsWouldBeRefusedNoneIsProposed() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            grantTo(cluster, 7, 5, "key");
            var leader = cluster.leader();
            leader.propose(corrupt(AlarmAction.ACTIVATE));
            cluster.pass(1_000);
            assertThat(leader.engine().machine().alarms().list()).hasSize(1);
            long applied = leader.state().appliedIndex();
            cluster.pass(10_000);
            assertThat(has(leader, 7)).isTrue();
            assertThat(leader.state().appliedIndex()).isEqualTo(applied);

            leader.propose(corrupt(AlarmAction.DEACTIVATE));
            cluster.pass(1_000);
            assertThat(has(leader, 7)).isFalse();
        }
    }

    @Test
    void aNewLeaderStartsEveryLeaseAfreshWithAnElectionTimeoutMore() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            grantTo(cluster, 7, 5, "key");
            cluster.pass(4_000);
            var next = cluster.follower();
            var moved = new Kept<Long>();
            cluster.leader().engine().consensus().transferLeader(next.id(), moved);
            cluster.settle();
            assertThat(next.leads()).isTrue();

            cluster.pass(5_900);
            assertThat(has(next, 7)).isTrue();
            cluster.pass(1_000);
            assertThat(has(next, 7)).isFalse();
        }
    }

    @Test
    void anEmptyEntryInTheMiddleOfATermStartsNoLeaseAfresh() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            grantTo(cluster, 7, 5, "key");
            cluster.pass(3_000);
            var leader = cluster.leader();
            var empty = new Payload(EntryType.NORMAL, new byte[0]);
            leader.engine()
                    .receiver()
                    .receive(new Propose(leader.id(), cluster.follower().id(), List.of(empty)));
            cluster.pass(3_500);
            assertThat(has(leader, 7)).isFalse();
        }
    }

    @Test
    void aLeaderThatIsOneNoMoreStopsCountingAtOnce() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            grantTo(cluster, 7, 50, "key");
            var old = cluster.leader();
            var next = cluster.follower();
            old.engine().consensus().transferLeader(next.id(), new Kept<>());
            cluster.settle();
            assertThat(old.engine().machine().leases().isPrimary()).isFalse();
            assertThat(next.engine().machine().leases().isPrimary()).isTrue();
        }
    }

    @Test
    void aLeaderThatWasStoppedRevokesNothingByItsOldClock() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            grantTo(cluster, 7, 5, "key");
            var old = cluster.leader();
            old.paused = true;
            for (int i = 0; i < 20; i++) {
                cluster.pass(1_000);
                var next = cluster.leader();
                if (next != old) {
                    next.engine().tasks().leaseKeeper().renew(7, new Kept<>());
                }
            }
            assertThat(has(cluster.leader(), 7)).isTrue();

            // It resumes, still acts as the leader, and by its clock the lease expired long ago.
            old.paused = false;
            assertThat(old.leads()).isTrue();
            assertThat(old.engine().machine().leases().isPrimary()).isTrue();
            old.engine().timers().sweep();
            cluster.pass(500);
            old.engine().timers().sweep();
            cluster.pass(2_000);

            for (var one : cluster.all.values()) {
                assertThat(has(one, 7)).isTrue();
                assertThat(one.get("key")).isEqualTo("value");
            }
        }
    }

    @Test
    void aRevocationThatComesTooLateForItsTermGoesNowhere() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            grantTo(cluster, 7, 5, "key");
            var old = cluster.leader();
            var next = cluster.follower();
            // It is asked for while this member leads, and comes to be proposed when it follows.
            old.engine().consensus().transferLeader(next.id(), new Kept<>());
            cluster.time.advance(5_100);
            old.engine().timers().sweep();
            cluster.settle();
            assertThat(next.leads()).isTrue();
            assertThat(has(next, 7)).isTrue();
        }
    }
}
