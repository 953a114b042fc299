package dev.cetera.node.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.disk.FakeDisk;
import dev.cetera.node.apply.AppliedIndexWaiters;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.engine.Engine.Stage;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.node.engine.SteppedEngine.Kept;
import dev.cetera.raft.Role;
import dev.cetera.raft.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LeaseRouterTest {
    private static final long LEASE = 7;
    private static final long TTL = 10;

    /// A cluster in which the lease has just been granted, with a key on it.
    private static InMemoryCluster withLease() throws Exception {
        var cluster = InMemoryCluster.started("a", "b", "c");
        var granted = new Kept<dev.cetera.mvcc.Outcome<?>>();
        cluster.leader().engine().proposer().propose(SteppedEngine.grant(LEASE, TTL), granted);
        cluster.settle();
        cluster.leader().engine().proposer().propose(SteppedEngine.put("key", "value", LEASE), granted);
        cluster.settle();
        assertThat(granted.values).hasSize(2);
        return cluster;
    }

    private static Kept<Long> renew(InMemoryCluster.One one) {
        return renew(one, LEASE);
    }

    private static Kept<Long> renew(InMemoryCluster.One one, long lease) {
        var kept = new Kept<Long>();
        one.engine().tasks().leaseKeeper().renew(lease, kept);
        return kept;
    }

    private static Kept<LeaseTimeToLiveResponse> timeToLive(InMemoryCluster.One one, long lease) {
        var kept = new Kept<LeaseTimeToLiveResponse>();
        one.engine()
                .tasks()
                .leaseKeeper()
                .timeToLive(
                        LeaseTimeToLiveRequest.newBuilder()
                                .setID(lease)
                                .setKeys(true)
                                .build(),
                        kept);
        return kept;
    }

    private static boolean exists(InMemoryCluster cluster) {
        return cluster.leader().engine().machine().leases().exists(LEASE);
    }

    @Test
    void aKeepAliveAtAnyMemberReachesTheLeader() throws Exception {
        try (var cluster = withLease()) {
            for (var one : cluster.all.values()) {
                cluster.pass(8_000);
                var renewed = renew(one);
                cluster.settle();
                assertThat(renewed.values).containsExactly(TTL);
            }
            cluster.pass(8_000);
            assertThat(exists(cluster)).isTrue();
            cluster.pass(3_000);
            assertThat(exists(cluster)).isFalse();
            assertThat(cluster.leader().get("key")).isNull();
        }
    }

    @Test
    void aLeaseIsRenewedThoughTheDiskOfWhoeverLedHangs() throws Exception {
        try (var cluster = withLease()) {
            var old = cluster.leader();
            old.stuck.add(Engine.Stage.WAL);
            old.put("other", "value");
            cluster.settle();
            var renewed = renew(old);
            cluster.pass(5_000);
            assertThat(old.leads()).isFalse();
            assertThat(renewed.values).containsExactly(TTL);
        }
    }

    @Test
    void aLeaseThatThereIsNotIsSaidToBeGone() throws Exception {
        try (var cluster = withLease()) {
            for (var one : cluster.all.values()) {
                var renewed = renew(one, 99);
                var left = timeToLive(one, 99);
                cluster.settle();
                assertThat(renewed.values).containsExactly(0L);
                assertThat(left.values.getFirst().getTTL()).isEqualTo(-1);
                assertThat(left.values.getFirst().getID()).isEqualTo(99);
            }
        }
    }

    @Test
    void whatIsLeftIsToldByTheLeadersClock() throws Exception {
        try (var cluster = withLease()) {
            cluster.pass(4_000);
            for (var one : cluster.all.values()) {
                var left = timeToLive(one, LEASE);
                cluster.settle();
                var told = left.values.getFirst();
                assertThat(told.getTTL()).isBetween(5L, 6L);
                assertThat(told.getGrantedTTL()).isEqualTo(TTL);
                assertThat(told.getKeys(0).toStringUtf8()).isEqualTo("key");
            }
        }
    }

    @Test
    void aKeepAliveWaitsForALeader() throws Exception {
        try (var cluster = withLease()) {
            var follower = cluster.follower();
            cluster.cutOff(follower);
            cluster.pass(4_000);
            assertThat(follower.state().status().leader()).isZero();
            var renewed = renew(follower);
            var left = timeToLive(follower, LEASE);
            cluster.pass(1_000);
            assertThat(renewed.isOpen() && left.isOpen()).isTrue();
            cluster.heal();
            cluster.pass(5_000);
            assertThat(renewed.values).containsExactly(TTL);
            assertThat(left.values).hasSize(1);
        }
    }

    @Test
    void aLeaderThatNobodyHearsRenewsNothing() throws Exception {
        try (var cluster = withLease()) {
            var old = cluster.leader();
            cluster.cutOff(old);
            var renewed = renew(old);
            cluster.settle();
            assertThat(old.state().status().role()).isEqualTo(Role.LEADER);
            assertThat(renewed.isOpen()).isTrue();
            cluster.pass(3_000);
            cluster.heal();
            cluster.pass(1_000);
            assertThat(cluster.leader()).isNotSameAs(old);
            assertThat(renewed.values).as("by its successor").containsExactly(TTL);
        }
    }

    @Test
    void whoFindsNoLeaderInTimeIsToldSo() throws Exception {
        try (var cluster = withLease()) {
            var follower = cluster.follower();
            cluster.cutOff(follower);
            cluster.pass(4_000);
            var renewed = renew(follower);
            cluster.pass(6_500);
            assertThat(renewed.isOpen()).isTrue();
            cluster.pass(1_000);
            assertThat(renewed.refusals).containsExactly(Refusal.NO_LEADER);
        }
    }

    @Test
    void aLeaderThatDoesNotAnswerIsAskedAtEachTickUntilTheTimeIsOver() throws Exception {
        try (var cluster = withLease()) {
            cluster.asking = _ -> false;
            var renewed = renew(cluster.follower());
            cluster.pass(6_500);
            assertThat(renewed.isOpen()).isTrue();
            assertThat(cluster.questions).isBetween(60, 66);
            cluster.pass(1_000);
            assertThat(renewed.refusals).containsExactly(Refusal.TIMED_OUT);
            int asked = cluster.questions;
            cluster.pass(1_000);
            assertThat(cluster.questions).isEqualTo(asked);
        }
    }

    @Test
    void aLeaderThatLagsBehindItsOwnLogSaysNothingOfALease() throws Exception {
        try (var cluster = withLease()) {
            var leader = cluster.leader();
            leader.stuck.add(Engine.Stage.APPLY);
            cluster.pass(11_000);
            var renewed = renew(cluster.follower());
            cluster.pass(3_000);
            assertThat(renewed.isOpen())
                    .as("it has ended, but its keys can still be seen")
                    .isTrue();
            leader.stuck.clear();
            cluster.pass(2_000);
            assertThat(renewed.values).containsExactly(0L);
            assertThat(exists(cluster)).isFalse();
        }
    }

    @Test
    void aKeepAliveThatComesInTimeCountsThoughTheLeaderLags() throws Exception {
        try (var cluster = withLease()) {
            var leader = cluster.leader();
            for (var one : cluster.all.values()) {
                cluster.pass(8_000);
                leader.stuck.add(Engine.Stage.APPLY);
                leader.put("other", "value");
                cluster.settle();
                var renewed = renew(one);
                cluster.pass(4_000);
                assertThat(renewed.isOpen()).isTrue();
                leader.stuck.clear();
                cluster.settle();
                assertThat(renewed.values).as("asked at " + one.name).containsExactly(TTL);
            }
        }
    }

    @Test
    void aNewLeaderGivesEveryLeaseItsWholeTimeAgain() throws Exception {
        try (var cluster = withLease()) {
            cluster.pass(9_000);
            var old = cluster.leader();
            cluster.cutOff(old);
            cluster.pass(4_000);
            var leader = cluster.leader();
            assertThat(leader).isNotSameAs(old);
            long promoted = cluster.time.nanos();
            cluster.heal();
            cluster.pass(5_500);
            assertThat(exists(cluster)).as("not revoked early").isTrue();
            var renewed = renew(old);
            cluster.settle();
            assertThat(renewed.values).as("asked at the one that led before").containsExactly(TTL);
            cluster.pass(9_500);
            assertThat(exists(cluster)).isTrue();
            cluster.pass(2_000);
            assertThat(exists(cluster)).isFalse();
            assertThat(cluster.time.nanos()).isGreaterThan(promoted);
            assertThat(old.get("key")).isNull();
        }
    }

    @Test
    void aLeaderThatWasStoppedForAWhileRevokesNothingThatWasRenewedMeanwhile() throws Exception {
        try (var cluster = withLease()) {
            var old = cluster.leader();
            var other = cluster.follower();
            old.paused = true;
            for (int i = 0; i < 4; i++) {
                cluster.pass(5_000);
                var renewed = renew(other);
                cluster.settle();
                assertThat(renewed.values).containsExactly(TTL);
            }
            old.paused = false;
            old.engine().timers().sweep();
            cluster.pass(5_000);
            assertThat(exists(cluster)).isTrue();
            assertThat(cluster.leader().get("key")).isEqualTo("value");
        }
    }

    @Test
    void aKeepAliveThatWaitsForTheRevocationGoesToTheNextLeader() throws Exception {
        try (var cluster = withLease()) {
            var old = cluster.leader();
            old.stuck.add(Engine.Stage.WAL);
            old.stuck.add(Engine.Stage.APPLY);
            cluster.cutOff(old);
            cluster.time.skip(11_000);
            var renewed = renew(old);
            assertThat(renewed.isOpen()).isTrue();
            old.stuck.clear();
            cluster.pass(4_000);
            assertThat(renewed.isOpen())
                    .as("it leads no more, and knows no other")
                    .isTrue();
            cluster.heal();
            cluster.pass(2_000);
            assertThat(renewed.values).containsExactly(TTL);
            assertThat(exists(cluster)).isTrue();
        }
    }

    @Test
    void aMemberThatStopsRefusesWhatWaits() throws Exception {
        try (var cluster = withLease()) {
            var follower = cluster.follower();
            cluster.asking = _ -> false;
            var renewed = renew(follower);
            var left = timeToLive(follower, LEASE);
            follower.engine().shutdown().rejectRequests();
            assertThat(renewed.refusals).containsExactly(Refusal.STOPPED);
            assertThat(left.refusals).containsExactly(Refusal.STOPPED);
            assertThat(renew(follower).refusals).containsExactly(Refusal.STOPPED);
        }
    }

    @Test
    void aQuestionThatALeaderKeepsIsPutToTheNextAndAnsweredOnce() {
        var members = new Membership(
                List.of(Member.of(2, List.of(), "frozen"), Member.of(3, List.of(), "next")), Set.of(), null);
        var leader = new AtomicLong(2);
        var questions = new LeaderForwarder(
                1, () -> false, () -> new Status(1, 1, leader.get(), Role.FOLLOWER, 0, 0, 0), () -> members);
        var late = new CompletableFuture<Long>();
        var early = new CompletableFuture<Long>();
        var asked = new ArrayList<Long>();
        var renewed = new Kept<Long>();
        questions.ask(new LeaderForwarder.Request<>(
                member -> {
                    asked.add(member.id());
                    return member.id() == 2 ? late : early;
                },
                () -> {},
                renewed,
                Long.MAX_VALUE));
        questions.tick();
        assertThat(asked).containsExactly(2L);
        leader.set(3);
        questions.tick();
        questions.tick();
        assertThat(asked).containsExactly(2L, 3L);
        early.complete(TTL);
        late.complete(TTL);
        assertThat(renewed.values).containsExactly(TTL);
    }

    @Test
    void aQuestionWaitsForWhatIsCommitted() {
        var appliedIndexWaiters = new AppliedIndexWaiters(3);
        appliedIndexWaiters.applied(5);
        var reached = new Kept<Long>();
        var ahead = new Kept<Long>();
        var far = new Kept<Long>();
        appliedIndexWaiters.await(5, 0, reached);
        appliedIndexWaiters.await(7, 0, ahead);
        appliedIndexWaiters.await(9, 500_000_000, far);
        assertThat(reached.values).containsExactly(5L);
        appliedIndexWaiters.applied(7);
        assertThat(ahead.values).containsExactly(7L);
        appliedIndexWaiters.expire(1_400_000_000);
        assertThat(far.isOpen()).isTrue();
        appliedIndexWaiters.expire(1_500_000_000);
        assertThat(far.refusals).containsExactly(Refusal.TIMED_OUT);
        var late = new Kept<Long>();
        appliedIndexWaiters.await(9, 0, late);
        appliedIndexWaiters.close();
        assertThat(late.refusals).containsExactly(Refusal.STOPPED);
        var after = new Kept<Long>();
        appliedIndexWaiters.await(1, 0, after);
        assertThat(after.refusals).containsExactly(Refusal.STOPPED);
    }

    @Test
    void onlyWhoHasToWaitNeedsAPlace() {
        var appliedIndexWaiters = new AppliedIndexWaiters(1);
        appliedIndexWaiters.applied(5);
        appliedIndexWaiters.await(9, 0, new Kept<>());
        var tooMany = new Kept<Long>();
        appliedIndexWaiters.await(9, 0, tooMany);
        assertThat(tooMany.refusals).containsExactly(Refusal.TOO_MANY_REQUESTS);
        var reached = new Kept<Long>();
        appliedIndexWaiters.await(5, 0, reached);
        assertThat(reached.values).containsExactly(5L);
    }

    /// Any client can forge that many tokens.
    @Test
    void tokensThatAreWaitedForTakeNoPlacesOfOtherMembers() throws Exception {
        try (var member = SteppedEngine.started(new FakeDisk(1))) {
            for (int i = 0; i < 70_000; i++) {
                member.engine.tasks().whenApplied(Long.MAX_VALUE, new Kept<>());
            }
            member.put("key", "value");
            member.engine.turn(Stage.RAFT);
            member.engine.turn(Stage.WAL);
            member.engine.turn(Stage.RAFT);
            assertThat(member.engine.state().status().commit())
                    .isGreaterThan(member.engine.state().appliedIndex());
            var asked = new Kept<Long>();
            member.engine.tasks().caughtUp(asked);
            member.settle();
            assertThat(asked.values).hasSize(1);
        }
    }
}
