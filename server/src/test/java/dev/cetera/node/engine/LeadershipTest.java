package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.cluster.Members;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.node.raft.ConfChangeResult;
import dev.cetera.node.request.LocalNode;
import dev.cetera.node.spi.LogLimits;
import dev.cetera.raft.Message;
import dev.cetera.raft.Role;
import dev.cetera.wal.WalOptions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Elections, step-downs and leader transfers, and their effect on proposals.
class LeadershipTest {
    @Test
    void threeInitialMembersElectLeaderAndReplicate() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var put = cluster.follower().put("key", "value");
            cluster.runUntilIdle();
            assertThat(put.values).hasSize(1);
            cluster.advanceTime(100);
            for (var member : cluster.members.values()) {
                assertThat(member.get("key")).isEqualTo("value");
                assertThat(member.state().membership().members())
                        .extracting(dev.cetera.cluster.Member::name)
                        .containsExactlyInAnyOrder("a", "b", "c");
                assertThat(member.state().membership().version()).hasToString("3.3.0");
                assertThat(member.publishCount).isEqualTo(1);
            }
        }
    }

    @Test
    void quorumOfInitialMembersServesWhileOneIsUnresponsive() throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "c")) {
            cluster.versionRequestsHang = true;
            cluster.member("a").start();
            cluster.member("b").start();
            cluster.advanceTime(5_000);
            assertThat(cluster.member("a").publishCount).isEqualTo(1);
            assertThat(cluster.member("b").publishCount).isEqualTo(1);
        }
    }

    @Test
    void clusterVersionRisesOnceLastInitialMemberStarts() throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "c")) {
            cluster.member("a").start();
            cluster.member("b").start();
            cluster.awaitReady();
            assertThat(cluster.leader().state().membership().version()).hasToString("3.0.0");
            cluster.member("c").start();
            cluster.awaitReady();
            cluster.runUntilIdle();
            assertThat(cluster.member("c").state().membership().version()).hasToString("3.3.0");
        }
    }

    @Test
    void aDeadLeaderIsReplacedWithinTwoElectionTimeoutsAndComesBackAsAFollower() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var oldLeader = cluster.leader();
            var acknowledged = oldLeader.put("key", "value");
            cluster.runUntilIdle();
            assertThat(acknowledged.values).hasSize(1);
            oldLeader.kill();

            cluster.advanceTime(2_000);

            var put = cluster.leader().put("other", "value");
            cluster.runUntilIdle();
            assertThat(put.values).hasSize(1);
            assertThat(cluster.leader().get("key")).isEqualTo("value");

            oldLeader.start();
            cluster.awaitReady();
            assertThat(oldLeader.state().status().role()).isEqualTo(Role.FOLLOWER);
            assertThat(oldLeader.get("other")).isEqualTo("value");
        }
    }

    @Test
    void noLeaderListenerRunsAfterProlongedLeaderLoss() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var isolated = cluster.follower();
            var localNode =
                    new LocalNode(isolated.engine(), new BlockingExecutor(Runnable::run, isolated.fatalErrors::add));
            var notifications = new ArrayList<String>();
            Runnable removedListener = () -> notifications.add("taken back");
            localNode.addNoLeaderListener(() -> notifications.add("leaderless"));
            localNode.addNoLeaderListener(removedListener);
            localNode.removeNoLeaderListener(removedListener);
            cluster.advanceTime(10_000);
            cluster.partition(isolated);
            cluster.advanceTime(2_500);
            assertThat(notifications).isEmpty();
            cluster.advanceTime(5_000);
            assertThat(notifications).containsExactly("leaderless");
        }
    }

    @Test
    void leaderStepsDownWhenItsWalHangs() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var hungMember = cluster.leader();
            hungMember.stalledStages.add(Engine.Stage.WAL);
            var put = hungMember.put("key", "value");
            cluster.advanceTime(5_000);

            assertThat(hungMember.isLeader()).isFalse();
            assertThat(cluster.leader()).isNotSameAs(hungMember);
            var laterPut = cluster.leader().put("other", "value");
            cluster.runUntilIdle();
            assertThat(laterPut.values).hasSize(1);

            hungMember.stalledStages.clear();
            cluster.advanceTime(1_000);
            assertThat(hungMember.get("other")).isEqualTo("value");
            assertThat(put.values.size() + put.refusals.size())
                    .as("whatever became of it, it is told at most once")
                    .isLessThanOrEqualTo(1);
        }
    }

    @Test
    void soleMemberStaysLeaderWhenItsWalHangs() throws Exception {
        try (var cluster = InMemoryCluster.started("a")) {
            var soleMember = cluster.member("a");
            soleMember.stalledStages.add(Engine.Stage.WAL);
            var put = soleMember.put("key", "value");
            cluster.advanceTime(5_000);
            assertThat(soleMember.isLeader()).isTrue();
            assertThat(put.isPending()).isTrue();
            soleMember.stalledStages.clear();
            cluster.runUntilIdle();
            assertThat(put.values).hasSize(1);
        }
    }

    @Test
    void aFollowerWithASlowDiskDoesNotHoldUpTheQuorum() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            cluster.follower().stalledStages.add(Engine.Stage.WAL);
            var put = cluster.leader().put("key", "value");
            cluster.runUntilIdle();
            assertThat(put.values).hasSize(1);
        }
    }

    @Test
    void followerWithHungWalBoundsItsMemoryAndCatchesUpLater() throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "c")) {
            for (var member : cluster.members.values()) {
                member.logLimits = LogLimits.DEFAULTS.withUnwrittenBytes(10_000);
                member.start();
            }
            cluster.awaitReady();
            var hungMember = cluster.follower();
            hungMember.stalledStages.add(Engine.Stage.WAL);
            long lastIndex = hungMember.state().status().lastIndex();
            for (int i = 1; i <= 100; i++) {
                cluster.leader().put("key", "x".repeat(1_000) + i);
                cluster.advanceTime(100);
            }
            assertThat(hungMember.state().status().lastIndex() - lastIndex).isBetween(5L, 15L);

            hungMember.stalledStages.clear();
            cluster.advanceTime(1_000);
            assertThat(hungMember.get("key")).endsWith("x100");
        }
    }

    /// The WAL segments are large enough for the test, as if the WALs had their own disks.
    private static InMemoryCluster startWithSmallPendingBytesLimit() throws Exception {
        var cluster = new InMemoryCluster("a", "b", "c");
        for (var member : cluster.members.values()) {
            member.logLimits = LogLimits.DEFAULTS.withPendingBytes(20_000);
            member.walOptions = new WalOptions(1 << 20);
            member.start();
        }
        cluster.awaitReady();
        return cluster;
    }

    @Test
    void followerWithFullDiskBoundsItsMemoryAndCatchesUpLater() throws Exception {
        try (var cluster = startWithSmallPendingBytesLimit()) {
            var fullMember = cluster.follower();
            fullMember.disk.limitCapacity(fullMember.disk.usedBytes());
            for (int i = 1; i <= 200; i++) {
                cluster.leader().put("key", "x".repeat(1_000) + i);
                commitAndAdvance(cluster, 100);
            }
            assertThat(fullMember.engine().machine().backend().pendingBytes()).isBetween(20_000L, 30_000L);
            assertThat(fullMember.fatalErrors).isEmpty();

            fullMember.disk.limitCapacity(Long.MAX_VALUE);
            commitAndAdvance(cluster, 3_000);
            assertThat(fullMember.get("key")).endsWith("x200");
        }
    }

    @Test
    void leaderWithFullDiskStepsDown() throws Exception {
        try (var cluster = startWithSmallPendingBytesLimit()) {
            var fullMember = cluster.leader();
            fullMember.disk.limitCapacity(fullMember.disk.usedBytes());
            for (int i = 1; i <= 50; i++) {
                fullMember.put("key", "x".repeat(1_000));
                commitAndAdvance(cluster, 100);
            }
            assertThat(fullMember.state().status().role()).isEqualTo(Role.FOLLOWER);
            var put = cluster.leader().put("key", "value");
            commitAndAdvance(cluster, 100);
            assertThat(put.values).hasSize(1);
            assertThat(fullMember.fatalErrors).isEmpty();
            fullMember.disk.limitCapacity(Long.MAX_VALUE);
        }
    }

    @Test
    void leaderWithFullDiskStaysIfOthersHaveNoQuorum() throws Exception {
        try (var cluster = startWithSmallPendingBytesLimit()) {
            var fullMember = cluster.leader();
            cluster.follower().kill();
            fullMember.disk.limitCapacity(fullMember.disk.usedBytes());
            for (int i = 1; i <= 100; i++) {
                fullMember.put("key", "x".repeat(1_000));
                commitAndAdvance(cluster, 100);
            }
            assertThat(fullMember.isLeader()).isTrue();
            var read = fullMember.linearize();
            cluster.runUntilIdle();
            assertThat(read.values).hasSize(1);
            fullMember.disk.limitCapacity(Long.MAX_VALUE);
        }
    }

    @Test
    void leaderWithFullDiskStepsDownOnceOthersHaveQuorum() throws Exception {
        try (var cluster = startWithSmallPendingBytesLimit()) {
            var fullMember = cluster.leader();
            var stoppedFollower = cluster.follower();
            stoppedFollower.kill();
            fullMember.disk.limitCapacity(fullMember.disk.usedBytes());
            for (int i = 1; i <= 50; i++) {
                fullMember.put("key", "x".repeat(1_000));
                commitAndAdvance(cluster, 100);
            }
            commitAndAdvance(cluster, 130_000);
            assertThat(fullMember.isLeader()).isTrue();
            stoppedFollower.start();
            commitAndAdvance(cluster, 10_000);
            assertThat(fullMember.isLeader()).isFalse();
            fullMember.disk.limitCapacity(Long.MAX_VALUE);
        }
    }

    @Test
    void leaderDoesNotStepDownIfAllBackendsAreSlow() throws Exception {
        try (var cluster = startWithSmallPendingBytesLimit()) {
            var slowLeader = cluster.leader();
            long term = slowLeader.state().status().term();
            cluster.members.values().forEach(member -> member.stalledStages.add(Engine.Stage.BOLT));
            for (int i = 1; i <= 80; i++) {
                slowLeader.put("key", "x".repeat(1_000));
                commitAndAdvance(cluster, 100);
            }
            assertThat(slowLeader.engine().machine().backend().pendingBytes()).isGreaterThan(20_000);
            assertThat(slowLeader.isLeader()).isTrue();
            assertThat(slowLeader.state().status().term()).isEqualTo(term);
            cluster.members.values().forEach(member -> member.stalledStages.clear());
            commitAndAdvance(cluster, 500);
            commitAndAdvance(cluster, 100);
            var put = slowLeader.put("key", "value");
            commitAndAdvance(cluster, 100);
            assertThat(put.values).hasSize(1);
        }
    }

    @Test
    void leaderStepsDownIfOnlyItsBackendStalls() throws Exception {
        try (var cluster = startWithSmallPendingBytesLimit()) {
            var hungMember = cluster.leader();
            hungMember.stalledStages.add(Engine.Stage.BOLT);
            for (int i = 1; i <= 50; i++) {
                hungMember.put("key", "x".repeat(1_000));
                commitAndAdvance(cluster, 100);
            }
            assertThat(hungMember.isLeader()).isFalse();
            var put = cluster.leader().put("key", "value");
            commitAndAdvance(cluster, 100);
            assertThat(put.values).hasSize(1);
        }
    }

    @Test
    void leaderWithAStalledBackendWaitsForNoProbeOfAPeerThatReports() throws Exception {
        try (var cluster = startWithSmallPendingBytesLimit()) {
            cluster.announcesFailover = true;
            var hungMember = cluster.leader();
            long term = hungMember.state().status().term();
            var sent = new ArrayList<Message>();
            cluster.messageFilter = messages -> {
                sent.addAll(messages);
                return messages;
            };
            hungMember.stalledStages.add(Engine.Stage.BOLT);
            for (int i = 1; i <= 50; i++) {
                hungMember.put("key", "x".repeat(1_000));
                commitAndAdvance(cluster, 100);
            }
            assertThat(cluster.leader()).isNotSameAs(hungMember);
            assertThat(sent).anyMatch(message -> message instanceof Message.TimeoutNow);
            assertThat(sent)
                    .noneMatch(message -> message instanceof Message.Append append
                            && append.term() == term
                            && append.entries().stream().anyMatch(entry -> entry.data().length == 0));
        }
    }

    @Test
    void linearizableReadsSurviveLeaderChangeWhenAllDisksAreFull() throws Exception {
        try (var cluster = startWithSmallPendingBytesLimit()) {
            for (var member : cluster.members.values()) {
                member.disk.limitCapacity(member.disk.usedBytes());
            }
            for (int i = 1; i <= 200; i++) {
                cluster.leader().put("key", "x".repeat(1_000));
                commitAndAdvance(cluster, 100);
            }
            cluster.announcesFailover = true;
            assertThat(canRead(cluster)).isTrue();

            cluster.leader().kill();
            commitAndAdvance(cluster, 5_000);
            assertThat(canRead(cluster)).isTrue();
            for (var member : cluster.members.values()) {
                member.disk.limitCapacity(Long.MAX_VALUE);
            }
        }
    }

    private static boolean canRead(InMemoryCluster cluster) throws Exception {
        var read = cluster.leader().linearize();
        cluster.runUntilIdle();
        return !read.values.isEmpty();
    }

    /// Advances time with periodic backend commits, like a member's scheduler.
    private static void commitAndAdvance(InMemoryCluster cluster, long millis) throws Exception {
        for (long elapsedMillis = 0; elapsedMillis < millis; elapsedMillis += 100) {
            for (var member : cluster.members.values()) {
                if (member.engine != null) {
                    member.engine.timers().commit();
                }
            }
            cluster.advanceTime(100);
        }
    }

    @Test
    void ticksQueuedWhileRaftLoopIsBusyCountOnce() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var follower = cluster.follower();
            long term = follower.state().status().term();
            for (int i = 0; i < 200; i++) {
                follower.engine().timers().tick();
            }
            cluster.runUntilIdle();
            assertThat(follower.state().status().term()).isEqualTo(term);
            assertThat(follower.state().status().leader())
                    .isEqualTo(cluster.leader().id());
        }
    }

    @Test
    void resumedFollowerDoesNotDisruptLeader() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var leader = cluster.leader();
            var follower = cluster.follower();
            long term = leader.state().status().term();
            follower.paused = true;
            cluster.advanceTime(10_000);
            follower.paused = false;
            cluster.advanceTime(1_000);
            assertThat(leader.isLeader()).isTrue();
            assertThat(leader.state().status().term()).isEqualTo(term);
        }
    }

    @Test
    void aMemberThatIsSlowToConnectAfterItsStartDoesNotDisturbTheLeader() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var leader = cluster.leader();
            var follower = cluster.follower();
            long term = leader.state().status().term();
            follower.kill();
            cluster.advanceTime(1_000);
            follower.start();
            cluster.partition(follower);
            cluster.advanceTime(4_000);
            cluster.heal();
            cluster.advanceTime(5_000);
            assertThat(leader.isLeader()).isTrue();
            assertThat(leader.state().status().term()).isEqualTo(term);
        }
    }

    @Test
    void aStartingMemberThatCanSendButNotYetReceiveDoesNotDisturbTheLeader() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var follower = cluster.follower();
            long term = cluster.leader().state().status().term();
            follower.kill();
            follower.start();
            cluster.allowLinks(link -> link.to() != follower);
            cluster.advanceTime(4_000);
            cluster.heal();
            cluster.advanceTime(5_000);
            assertThat(cluster.leader().state().status().term()).isEqualTo(term);
        }
    }

    // Proposals that wait for a leader

    @Test
    void aProposalWaitsForALeader() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var oldLeader = cluster.leader();
            var follower = cluster.follower();
            oldLeader.kill();
            cluster.advanceTime(600);
            // The follower may still know the old leader, and would lose a proposal by forwarding it there.
            cluster.allowLinks(_ -> false);
            cluster.advanceTime(3_000);
            var put = follower.put("key", "value");
            cluster.runUntilIdle();
            assertThat(follower.state().status().leader()).isZero();
            assertThat(put.isPending()).isTrue();

            cluster.heal();
            cluster.advanceTime(3_000);

            assertThat(put.values).hasSize(1);
            assertThat(follower.get("key")).isEqualTo("value");
        }
    }

    @Test
    void proposalsThatWaitKeepTheirOrder() throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "c")) {
            for (var member : cluster.members.values()) {
                member.start();
            }
            var member = cluster.member("a");
            for (int i = 0; i < 20; i++) {
                member.put("key", "value" + i);
                if (i == 10) {
                    cluster.runUntilIdle();
                }
            }
            cluster.awaitReady();
            cluster.runUntilIdle();
            assertThat(member.get("key")).isEqualTo("value19");
            assertThat(member.engine().machine().store().view().revision()).isEqualTo(21);
        }
    }

    @Test
    void proposalWithoutLeaderTimesOutAndIsNeverProposedLater() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var follower = cluster.follower();
            cluster.allowLinks(_ -> false);
            cluster.advanceTime(3_000);
            var put = follower.put("key", "value");
            cluster.advanceTime(7_500);
            assertThat(put.refusals).containsExactly(Refusal.TIMED_OUT);

            cluster.heal();
            cluster.advanceTime(3_000);
            assertThat(follower.get("key")).isNull();
        }
    }

    @Test
    void forwardedProposalWaitsDuringLeaderTransfer() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var leader = cluster.leader();
            var follower = cluster.follower();
            var transfer = new RecordingCallback<Long>();
            // Nothing is appended during a transfer, and the follower still forwards to the old leader.
            cluster.allowLinks(link -> link.from() == follower && link.to() == leader);
            leader.engine().consensus().transferLeader(follower.id(), transfer);
            leader.engine().runBatch(Engine.Stage.RAFT);
            var forwarded = follower.put("key", "value");
            cluster.runUntilIdle();
            assertThat(forwarded.isPending()).isTrue();

            cluster.heal();
            cluster.advanceTime(3_000);
            assertThat(forwarded.values).hasSize(1);
        }
    }

    @Test
    void proposalIsNotDuplicatedAcrossLeaderChanges() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            for (int i = 0; i < 20; i++) {
                var key = "key" + i;
                var oldLeader = cluster.leader();
                var puts = cluster.members.values().stream()
                        .map(member -> member.put(key, "value"))
                        .toList();
                for (int steps = 0; steps < i; steps++) {
                    cluster.runOnce();
                }
                cluster.partition(oldLeader);
                cluster.advanceTime(2_500);
                cluster.heal();
                cluster.advanceTime(2_500);
                long acknowledged =
                        puts.stream().filter(put -> !put.values.isEmpty()).count();
                assertThat(cluster.leader().versionOf(key)).isBetween(acknowledged, 3L);
            }
        }
    }

    // Leader transfer

    @Test
    void leaderTransferElectsTheTransferee() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            for (var target : cluster.members.values()) {
                var transfer = new RecordingCallback<Long>();
                cluster.leader().engine().consensus().transferLeader(target.id(), transfer);
                cluster.runUntilIdle();
                assertThat(transfer.values).containsExactly(target.id());
                assertThat(target.isLeader()).isTrue();
            }
        }
    }

    @Test
    void leaderTransferOnFollowerFailsWithNotLeader() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var transfer = new RecordingCallback<Long>();
            cluster.follower()
                    .engine()
                    .consensus()
                    .transferLeader(cluster.follower().id(), transfer);
            assertThat(transfer.refusals).containsExactly(Refusal.NOT_LEADER);
        }
    }

    @Test
    void leaderTransferToDownMemberTimesOutAndProposalsResume() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var leader = cluster.leader();
            var stoppedFollower = cluster.follower();
            long id = stoppedFollower.id();
            stoppedFollower.kill();
            var transfer = new RecordingCallback<Long>();
            leader.engine().consensus().transferLeader(id, transfer);
            cluster.runUntilIdle();
            var put = leader.put("key", "value");
            cluster.runUntilIdle();
            assertThat(put.isPending())
                    .as("while leadership moves, proposals wait")
                    .isTrue();

            cluster.advanceTime(1_100);
            assertThat(put.values).as("and go on when it doesn't").hasSize(1);
            assertThat(leader.isLeader()).isTrue();
            cluster.advanceTime(7_000);
            assertThat(transfer.refusals).containsExactly(Refusal.TIMED_OUT_TRANSFER);
        }
    }

    // Timeout errors

    @Test
    void proposalOnPartitionedLeaderTimesOutWithConnectionLost() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var leader = cluster.leader();
            cluster.partition(leader);
            var put = leader.put("key", "value");
            cluster.time.advance(7_000);
            leader.engine().timers().sweep();
            assertThat(leader.state().status().role()).isEqualTo(Role.LEADER);
            assertThat(put.refusals).containsExactly(Refusal.TIMED_OUT_CONNECTION_LOST);
        }
    }

    @Test
    void proposalFromBeforeElectionTimesOutWithLeaderFailure() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var oldLeader = cluster.leader();
            var newLeader = cluster.follower();
            oldLeader.kill();
            // The proposal is forwarded to the dead leader, and is lost.
            var put = newLeader.put("key", "value");
            for (int i = 0; !newLeader.isLeader(); i++) {
                assertThat(i).isLessThan(30);
                if (i > 2) {
                    newLeader.engine().consensus().campaign();
                }
                cluster.advanceTime(100);
            }
            cluster.advanceTime(7_500);
            assertThat(put.refusals).containsExactly(Refusal.TIMED_OUT_LEADER_FAILED);
        }
    }

    // Proposals lost in a leader change

    @Test
    void proposalLostInLeaderChangeFailsPromptlyAndIsNotRetried() throws Exception {
        for (boolean proposerBecomesLeader : new boolean[] {false, true}) {
            try (var cluster = InMemoryCluster.started("a", "b", "c")) {
                var oldLeader = cluster.leader();
                var proposer = cluster.follower();
                var third = cluster.members.values().stream()
                        .filter(member -> member != oldLeader && member != proposer)
                        .findFirst()
                        .orElseThrow();
                // A Go leader drops forwarded proposals while it transfers leadership.
                cluster.messageFilter =
                        messages -> messages.getFirst() instanceof Message.Propose ? List.of() : messages;
                var put = proposer.put("key", "value");
                var change = new RecordingCallback<ConfChangeResult>();
                long thirdId = third.id();
                proposer.engine().proposer().reconfigure(id -> Members.remove(id, thirdId), change);
                cluster.advanceTime(500);
                assertThat(put.isPending()).as("its leader may still commit it").isTrue();
                cluster.messageFilter = messages -> messages;

                oldLeader
                        .engine()
                        .consensus()
                        .transferLeader((proposerBecomesLeader ? proposer : third).id(), new RecordingCallback<>());
                cluster.runUntilIdle();
                cluster.advanceTime(200);
                assertThat(put.refusals).containsExactly(Refusal.TIMED_OUT_LEADER_FAILED);
                assertThat(change.refusals).containsExactly(Refusal.TIMED_OUT_LEADER_FAILED);
                cluster.advanceTime(8_000);
                assertThat(cluster.leader().versionOf("key")).isZero();
                assertThat(cluster.leader().state().membership().ids()).hasSize(3);
            }
        }
    }

    @Test
    void proposalOfNewTermIsNotFailedWithThoseOfOldTerm() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var oldLeader = cluster.leader();
            oldLeader.engine().consensus().transferLeader(cluster.follower().id(), new RecordingCallback<>());
            cluster.runUntilIdle();
            cluster.leader().stalledStages.add(Engine.Stage.RAFT);
            var put = oldLeader.put("key", "value");
            cluster.advanceTime(500);
            cluster.leader().stalledStages.clear();
            cluster.advanceTime(100);
            assertThat(put.values).hasSize(1);
        }
    }

    @Test
    void aProposalThatTheOldLeaderForwardsAfterItsTransferSucceeds() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var newLeader = cluster.follower();
            cluster.leader().engine().consensus().transferLeader(newLeader.id(), new RecordingCallback<>());
            var puts = cluster.members.values().stream()
                    .map(member -> member.put("key", "value"))
                    .toList();
            cluster.advanceTime(300);
            assertThat(newLeader.isLeader()).isTrue();
            assertThat(puts).allSatisfy(put -> assertThat(put.values).hasSize(1));
        }
    }
}
