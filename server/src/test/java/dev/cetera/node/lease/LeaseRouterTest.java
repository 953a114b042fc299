package dev.cetera.node.lease;

import static dev.cetera.rpc.GrpcRequests.timeToLiveWithKeysRequest;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.disk.FakeDisk;
import dev.cetera.lease.TimeToLive;
import dev.cetera.node.ForwarderTerm;
import dev.cetera.node.apply.AppliedIndexWaiters;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.engine.Engine.Stage;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.raft.Role;
import dev.cetera.raft.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LeaseRouterTest {
    private static final long LEASE = 7;
    private static final long TTL = 10;

    /// A cluster in which the lease has just been granted, with a key on it.
    private static InMemoryCluster clusterWithLease() throws Exception {
        var cluster = InMemoryCluster.started("a", "b", "c");
        var granted = new RecordingCallback<dev.cetera.mvcc.Outcome<?>>();
        cluster.leader().engine().proposer().propose(SteppedEngine.grant(LEASE, TTL), granted);
        cluster.runUntilIdle();
        cluster.leader().engine().proposer().propose(SteppedEngine.put("key", "value", LEASE), granted);
        cluster.runUntilIdle();
        assertThat(granted.values).hasSize(2);
        return cluster;
    }

    private static RecordingCallback<Long> renew(InMemoryCluster.TestMember member) {
        return renew(member, LEASE);
    }

    private static RecordingCallback<Long> renew(InMemoryCluster.TestMember member, long lease) {
        var callback = new RecordingCallback<Long>();
        member.engine().tasks().leaseRouter().renew(lease, callback);
        return callback;
    }

    private static RecordingCallback<LeaseTimeToLiveResponse> timeToLive(
            InMemoryCluster.TestMember member, long lease) {
        var callback = new RecordingCallback<LeaseTimeToLiveResponse>();
        member.engine().tasks().leaseRouter().timeToLive(timeToLiveWithKeysRequest(lease), callback);
        return callback;
    }

    private static boolean leaseExists(InMemoryCluster cluster) {
        return cluster.leader().engine().machine().lessor().exists(LEASE);
    }

    @Test
    void aKeepAliveAtAnyMemberReachesTheLeader() throws Exception {
        try (var cluster = clusterWithLease()) {
            for (var member : cluster.members.values()) {
                cluster.advanceTime(8_000);
                var renewal = renew(member);
                cluster.runUntilIdle();
                assertThat(renewal.values).containsExactly(TTL);
            }
            cluster.advanceTime(8_000);
            assertThat(leaseExists(cluster)).isTrue();
            cluster.advanceTime(3_000);
            assertThat(leaseExists(cluster)).isFalse();
            assertThat(cluster.leader().get("key")).isNull();
        }
    }

    @Test
    void keepAliveSucceedsAfterLeaderWithHungWalStepsDown() throws Exception {
        try (var cluster = clusterWithLease()) {
            var oldLeader = cluster.leader();
            oldLeader.stalledStages.add(Engine.Stage.WAL);
            oldLeader.put("other", "value");
            cluster.runUntilIdle();
            var renewal = renew(oldLeader);
            cluster.advanceTime(5_000);
            assertThat(oldLeader.isLeader()).isFalse();
            assertThat(renewal.values).containsExactly(TTL);
        }
    }

    @Test
    void unknownLeaseGetsTtlZeroOnRenewAndMinusOneOnTimeToLive() throws Exception {
        try (var cluster = clusterWithLease()) {
            for (var member : cluster.members.values()) {
                var renewal = renew(member, 99);
                var ttlResult = timeToLive(member, 99);
                cluster.runUntilIdle();
                assertThat(renewal.values).containsExactly(0L);
                assertThat(ttlResult.values.getFirst().getTTL()).isEqualTo(-1);
                assertThat(ttlResult.values.getFirst().getID()).isEqualTo(99);
            }
        }
    }

    @Test
    void timeToLiveOnAnyMemberUsesLeadersClock() throws Exception {
        try (var cluster = clusterWithLease()) {
            cluster.advanceTime(4_000);
            for (var member : cluster.members.values()) {
                var ttlResult = timeToLive(member, LEASE);
                cluster.runUntilIdle();
                var response = ttlResult.values.getFirst();
                assertThat(response.getTTL()).isBetween(5L, 6L);
                assertThat(response.getGrantedTTL()).isEqualTo(TTL);
                assertThat(response.getKeys(0).toStringUtf8()).isEqualTo("key");
            }
        }
    }

    @Test
    void leaseRequestsAtAnyStepOfATransferGetTheRealTtl() throws Exception {
        var random = new Random(1);
        try (var cluster = clusterWithLease()) {
            var members = List.copyOf(cluster.members.values());
            for (int round = 0; round < 30; round++) {
                var target = cluster.follower();
                var ttlResults = new ArrayList<RecordingCallback<LeaseTimeToLiveResponse>>();
                var renewals = new ArrayList<RecordingCallback<Long>>();
                cluster.leader().engine().consensus().transferLeader(target.id(), new RecordingCallback<>());
                for (int step = 0; step < 10; step++) {
                    for (var member : members) {
                        member.stalledStages.clear();
                        member.stalledStages.add(List.of(Stage.values()).get(random.nextInt(Stage.values().length)));
                        ttlResults.add(timeToLive(member, LEASE));
                        renewals.add(renew(member));
                    }
                    cluster.runUntilIdle();
                }
                members.forEach(member -> member.stalledStages.clear());
                cluster.runUntilIdle();
                cluster.advanceTime(300);
                assertThat(cluster.leader()).isSameAs(target);
                assertThat(ttlResults)
                        .allSatisfy(result -> assertThat(result.values)
                                .singleElement()
                                .satisfies(response ->
                                        assertThat(response.getTTL()).isBetween(TTL - 1, TTL + 1)));
                assertThat(renewals)
                        .allSatisfy(renewal -> assertThat(renewal.values).containsExactly(TTL));
            }
        }
    }

    @Test
    void aFormerLeaderRefusesToReportALeaseEvenBeforeItsDemotion() throws Exception {
        try (var cluster = clusterWithLease()) {
            var former = cluster.leader();
            former.stalledStages.add(Stage.APPLY);
            former.engine().consensus().transferLeader(cluster.follower().id(), new RecordingCallback<>());
            cluster.runUntilIdle();
            cluster.leader().propose(SteppedEngine.grant(8, TTL));
            cluster.runUntilIdle();
            assertThat(former.engine().machine().lessor().isPrimary()).isTrue();

            var forwarded = new RecordingCallback<LeaseTimeToLiveResponse>();
            former.engine().tasks().leaseRouter().localTimeToLive(timeToLiveWithKeysRequest(LEASE), forwarded);
            assertThat(forwarded.refusals).containsExactly(Refusal.NOT_LEADER);
            assertThat(timeToLive(former, 8).values.getFirst().getTTL()).isEqualTo(TTL);
        }
    }

    @Test
    void aFollowerAsksAgainIfADemotedEtcdMemberResponds() throws Exception {
        try (var cluster = clusterWithLease()) {
            cluster.alterTimeToLive = response ->
                    response.toBuilder().setTTL(TimeToLive.FOREVER_SECONDS).build();
            var ttlResult = timeToLive(cluster.follower(), LEASE);
            cluster.advanceTime(200);
            assertThat(ttlResult.isPending()).isTrue();
            cluster.alterTimeToLive = response -> response;
            cluster.advanceTime(100);
            assertThat(ttlResult.values.getFirst().getTTL()).isEqualTo(TTL - 1);
        }
    }

    @Test
    void aKeepAliveWaitsForALeader() throws Exception {
        try (var cluster = clusterWithLease()) {
            var follower = cluster.follower();
            cluster.partition(follower);
            cluster.advanceTime(4_000);
            assertThat(follower.state().status().leader()).isZero();
            var renewal = renew(follower);
            var ttlResult = timeToLive(follower, LEASE);
            cluster.advanceTime(1_000);
            assertThat(renewal.isPending() && ttlResult.isPending()).isTrue();
            cluster.heal();
            cluster.advanceTime(5_000);
            assertThat(renewal.values).containsExactly(TTL);
            assertThat(ttlResult.values).hasSize(1);
        }
    }

    @Test
    void partitionedLeaderDoesNotRenewLeases() throws Exception {
        try (var cluster = clusterWithLease()) {
            var oldLeader = cluster.leader();
            cluster.partition(oldLeader);
            var renewal = renew(oldLeader);
            cluster.runUntilIdle();
            assertThat(oldLeader.state().status().role()).isEqualTo(Role.LEADER);
            assertThat(renewal.isPending()).isTrue();
            cluster.advanceTime(3_000);
            cluster.heal();
            cluster.advanceTime(1_000);
            assertThat(cluster.leader()).isNotSameAs(oldLeader);
            assertThat(renewal.values).as("by its successor").containsExactly(TTL);
        }
    }

    @Test
    void onlyVoterOfLeadersTermReplacesQuorumCheck() throws Exception {
        try (var cluster = clusterWithLease()) {
            var leader = cluster.leader();
            long follower = cluster.follower().state().memberId();
            long term = leader.state().status().term();
            var valid = new ForwarderTerm(follower, term);
            cluster.partition(leader);
            for (var forwarder : List.of(
                    valid,
                    new ForwarderTerm(follower, term + 1),
                    new ForwarderTerm(leader.state().memberId(), term),
                    new ForwarderTerm(99, term),
                    ForwarderTerm.NONE)) {
                var renewal = new RecordingCallback<Long>();
                leader.engine().tasks().renewAsPrimary(LEASE, ForwarderTerm.parse(forwarder.text()), renewal);
                cluster.runUntilIdle();
                assertThat(renewal.values).as("%s", forwarder).hasSize(forwarder.equals(valid) ? 1 : 0);
            }
        }
    }

    @Test
    void keepAliveWithoutLeaderFailsWithNoLeader() throws Exception {
        try (var cluster = clusterWithLease()) {
            var follower = cluster.follower();
            cluster.partition(follower);
            cluster.advanceTime(4_000);
            var renewal = renew(follower);
            cluster.advanceTime(6_500);
            assertThat(renewal.isPending()).isTrue();
            cluster.advanceTime(1_000);
            assertThat(renewal.refusals).containsExactly(Refusal.NO_LEADER);
        }
    }

    @Test
    void forwardedKeepAliveIsRetriedEachTickUntilTimeout() throws Exception {
        try (var cluster = clusterWithLease()) {
            cluster.respondsToPeers = _ -> false;
            var renewal = renew(cluster.follower());
            cluster.advanceTime(6_500);
            assertThat(renewal.isPending()).isTrue();
            assertThat(cluster.leaseRequests).isBetween(60, 66);
            cluster.advanceTime(1_000);
            assertThat(renewal.refusals).containsExactly(Refusal.TIMED_OUT);
            int requestCount = cluster.leaseRequests;
            cluster.advanceTime(1_000);
            assertThat(cluster.leaseRequests).isEqualTo(requestCount);
        }
    }

    @Test
    void keepAliveOfExpiredLeaseWaitsUntilLeaderAppliesRevocation() throws Exception {
        try (var cluster = clusterWithLease()) {
            var leader = cluster.leader();
            leader.stalledStages.add(Engine.Stage.APPLY);
            cluster.advanceTime(11_000);
            var renewal = renew(cluster.follower());
            cluster.advanceTime(3_000);
            assertThat(renewal.isPending())
                    .as("it has ended, but its keys can still be seen")
                    .isTrue();
            leader.stalledStages.clear();
            cluster.advanceTime(2_000);
            assertThat(renewal.values).containsExactly(0L);
            assertThat(leaseExists(cluster)).isFalse();
        }
    }

    @Test
    void timelyKeepAliveDefersExpiryWhileItWaitsForAQuorum() throws Exception {
        try (var cluster = clusterWithLease()) {
            var leader = cluster.leader();
            for (var member : cluster.members.values()) {
                renew(leader);
                cluster.runUntilIdle();
                cluster.advanceTime(8_000);
                leader.stalledStages.add(Engine.Stage.RAFT);
                var renewal = renew(member);
                cluster.time.advanceWithoutTick(4_000);
                leader.engine().timers().sweep();
                assertThat(renewal.isPending())
                        .as("a follower completes the quorum")
                        .isEqualTo(member == leader);
                leader.stalledStages.clear();
                cluster.runUntilIdle();
                assertThat(renewal.values).as("asked at " + member.name).containsExactly(TTL);
            }
        }
    }

    @Test
    void newLeaderResetsLeasesToFullTtl() throws Exception {
        try (var cluster = clusterWithLease()) {
            cluster.advanceTime(9_000);
            var oldLeader = cluster.leader();
            cluster.partition(oldLeader);
            cluster.advanceTime(4_000);
            var leader = cluster.leader();
            assertThat(leader).isNotSameAs(oldLeader);
            long promotedNanos = cluster.time.nanos();
            cluster.heal();
            cluster.advanceTime(5_500);
            assertThat(leaseExists(cluster)).as("not revoked early").isTrue();
            var renewal = renew(oldLeader);
            cluster.runUntilIdle();
            assertThat(renewal.values).as("asked at the one that led before").containsExactly(TTL);
            cluster.advanceTime(9_500);
            assertThat(leaseExists(cluster)).isTrue();
            cluster.advanceTime(2_000);
            assertThat(leaseExists(cluster)).isFalse();
            assertThat(cluster.time.nanos()).isGreaterThan(promotedNanos);
            assertThat(oldLeader.get("key")).isNull();
        }
    }

    @Test
    void resumedStaleLeaderDoesNotRevokeRenewedLease() throws Exception {
        try (var cluster = clusterWithLease()) {
            var oldLeader = cluster.leader();
            var follower = cluster.follower();
            oldLeader.paused = true;
            for (int i = 0; i < 4; i++) {
                cluster.advanceTime(5_000);
                var renewal = renew(follower);
                cluster.runUntilIdle();
                assertThat(renewal.values).containsExactly(TTL);
            }
            oldLeader.paused = false;
            oldLeader.engine().timers().sweep();
            cluster.advanceTime(5_000);
            assertThat(leaseExists(cluster)).isTrue();
            assertThat(cluster.leader().get("key")).isEqualTo("value");
        }
    }

    @Test
    void aKeepAliveThatWaitsForTheRevocationGoesToTheNextLeader() throws Exception {
        try (var cluster = clusterWithLease()) {
            var oldLeader = cluster.leader();
            oldLeader.stalledStages.add(Engine.Stage.WAL);
            oldLeader.stalledStages.add(Engine.Stage.APPLY);
            cluster.partition(oldLeader);
            cluster.time.advanceWithoutTick(11_000);
            var renewal = renew(oldLeader);
            assertThat(renewal.isPending()).isTrue();
            oldLeader.stalledStages.clear();
            cluster.advanceTime(4_000);
            assertThat(renewal.isPending())
                    .as("it leads no more, and knows no other")
                    .isTrue();
            cluster.heal();
            cluster.advanceTime(2_000);
            assertThat(renewal.values).containsExactly(TTL);
            assertThat(leaseExists(cluster)).isTrue();
        }
    }

    @Test
    void shutdownFailsForwardedLeaseRequestsWithStopped() throws Exception {
        try (var cluster = clusterWithLease()) {
            var follower = cluster.follower();
            cluster.respondsToPeers = _ -> false;
            var renewal = renew(follower);
            var ttlResult = timeToLive(follower, LEASE);
            follower.engine().shutdown().rejectRequests();
            assertThat(renewal.refusals).containsExactly(Refusal.STOPPED);
            assertThat(ttlResult.refusals).containsExactly(Refusal.STOPPED);
            assertThat(renew(follower).refusals).containsExactly(Refusal.STOPPED);
        }
    }

    @Test
    void forwardedRequestIsResentToNewLeaderAndCompletesOnce() {
        var members = new Membership(
                List.of(Member.of(2, List.of(), "frozen"), Member.of(3, List.of(), "next")), Set.of(), null);
        var leader = new AtomicLong(2);
        var forwarder = new LeaderForwarder(
                1, () -> false, () -> new Status(1, 1, leader.get(), Role.FOLLOWER, 0, 0, 0), () -> members);
        var oldLeaderResponse = new CompletableFuture<Long>();
        var newLeaderResponse = new CompletableFuture<Long>();
        var targets = new ArrayList<Long>();
        var renewal = new RecordingCallback<Long>();
        forwarder.forward(new LeaderForwarder.Request<>(
                member -> {
                    targets.add(member.id());
                    return member.id() == 2 ? oldLeaderResponse : newLeaderResponse;
                },
                () -> {},
                renewal,
                Long.MAX_VALUE));
        forwarder.tick();
        assertThat(targets).containsExactly(2L);
        leader.set(3);
        forwarder.tick();
        forwarder.tick();
        assertThat(targets).containsExactly(2L, 3L);
        newLeaderResponse.complete(TTL);
        oldLeaderResponse.complete(TTL);
        assertThat(renewal.values).containsExactly(TTL);
    }

    @Test
    void appliedIndexWaiterCompletesOnApplyTimeoutOrClose() {
        var appliedIndexWaiters = new AppliedIndexWaiters(3);
        appliedIndexWaiters.onApplied(5);
        var alreadyApplied = new RecordingCallback<Long>();
        var appliedLater = new RecordingCallback<Long>();
        var neverApplied = new RecordingCallback<Long>();
        appliedIndexWaiters.await(5, 0, alreadyApplied);
        appliedIndexWaiters.await(7, 0, appliedLater);
        appliedIndexWaiters.await(9, 500_000_000, neverApplied);
        assertThat(alreadyApplied.values).containsExactly(5L);
        appliedIndexWaiters.onApplied(7);
        assertThat(appliedLater.values).containsExactly(7L);
        appliedIndexWaiters.expire(1_400_000_000);
        assertThat(neverApplied.isPending()).isTrue();
        appliedIndexWaiters.expire(1_500_000_000);
        assertThat(neverApplied.refusals).containsExactly(Refusal.TIMED_OUT);
        var pendingAtClose = new RecordingCallback<Long>();
        appliedIndexWaiters.await(9, 0, pendingAtClose);
        appliedIndexWaiters.close();
        assertThat(pendingAtClose.refusals).containsExactly(Refusal.STOPPED);
        var afterClose = new RecordingCallback<Long>();
        appliedIndexWaiters.await(1, 0, afterClose);
        assertThat(afterClose.refusals).containsExactly(Refusal.STOPPED);
    }

    @Test
    void fullWaitListStillAcceptsAlreadyAppliedIndex() {
        var appliedIndexWaiters = new AppliedIndexWaiters(1);
        appliedIndexWaiters.onApplied(5);
        appliedIndexWaiters.await(9, 0, new RecordingCallback<>());
        var tooMany = new RecordingCallback<Long>();
        appliedIndexWaiters.await(9, 0, tooMany);
        assertThat(tooMany.refusals).containsExactly(Refusal.TOO_MANY_REQUESTS);
        var alreadyApplied = new RecordingCallback<Long>();
        appliedIndexWaiters.await(5, 0, alreadyApplied);
        assertThat(alreadyApplied.values).containsExactly(5L);
    }

    /// Any client can forge that many tokens.
    @Test
    void tokenIndexWaitersDoNotExhaustPeerWaitList() throws Exception {
        try (var member = SteppedEngine.started(new FakeDisk(1))) {
            for (int i = 0; i < 70_000; i++) {
                member.engine.tasks().whenApplied(Long.MAX_VALUE, new RecordingCallback<>());
            }
            member.put("key", "value");
            member.engine.runBatch(Stage.RAFT);
            member.engine.runBatch(Stage.WAL);
            member.engine.runBatch(Stage.RAFT);
            assertThat(member.engine.state().status().commit())
                    .isGreaterThan(member.engine.state().appliedIndex());
            var peerWait = new RecordingCallback<Long>();
            member.engine.tasks().awaitApplied(peerWait);
            member.runUntilIdle();
            assertThat(peerWait.values).hasSize(1);
        }
    }
}
