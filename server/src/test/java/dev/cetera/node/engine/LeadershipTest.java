package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.cluster.Members;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.engine.SteppedEngine.Kept;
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
    void threeFoundersElectOneOfThemAndReplicate() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var put = cluster.follower().put("key", "value");
            cluster.settle();
            assertThat(put.values).hasSize(1);
            cluster.pass(100);
            for (var one : cluster.all.values()) {
                assertThat(one.get("key")).isEqualTo("value");
                assertThat(one.state().membership().members())
                        .extracting(dev.cetera.cluster.Member::name)
                        .containsExactlyInAnyOrder("a", "b", "c");
                assertThat(one.state().membership().version()).hasToString("3.3.0");
                assertThat(one.published).isEqualTo(1);
            }
        }
    }

    @Test
    void foundersServeWithoutOneThatDoesNotAnswer() throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "c")) {
            cluster.silence = true;
            cluster.one("a").start();
            cluster.one("b").start();
            cluster.pass(5_000);
            assertThat(cluster.one("a").published).isEqualTo(1);
            assertThat(cluster.one("b").published).isEqualTo(1);
        }
    }

    @Test
    void theVersionRisesAsSoonAsTheLastFounderHasCome() throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "c")) {
            cluster.one("a").start();
            cluster.one("b").start();
            cluster.untilLed();
            assertThat(cluster.leader().state().membership().version()).hasToString("3.0.0");
            cluster.one("c").start();
            cluster.untilLed();
            cluster.settle();
            assertThat(cluster.one("c").state().membership().version()).hasToString("3.3.0");
        }
    }

    @Test
    void aDeadLeaderIsReplacedWithinTwoElectionTimeoutsAndComesBackAsAFollower() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var old = cluster.leader();
            var acknowledged = old.put("key", "value");
            cluster.settle();
            assertThat(acknowledged.values).hasSize(1);
            old.kill();

            cluster.pass(2_000);

            var put = cluster.leader().put("other", "value");
            cluster.settle();
            assertThat(put.values).hasSize(1);
            assertThat(cluster.leader().get("key")).isEqualTo("value");

            old.start();
            cluster.untilLed();
            assertThat(old.state().status().role()).isEqualTo(Role.FOLLOWER);
            assertThat(old.get("other")).isEqualTo("value");
        }
    }

    @Test
    void whoNeedsALeaderIsToldWhenThereHasBeenNoneForLong() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var apart = cluster.follower();
            var localNode = new LocalNode(apart.engine(), new BlockingExecutor(Runnable::run, apart.fatal::add));
            var told = new ArrayList<String>();
            Runnable takenBack = () -> told.add("taken back");
            localNode.whenLeaderless(() -> told.add("leaderless"));
            localNode.whenLeaderless(takenBack);
            localNode.notWhenLeaderless(takenBack);
            cluster.pass(10_000);
            cluster.cutOff(apart);
            cluster.pass(3_000);
            assertThat(told).isEmpty();
            cluster.pass(5_000);
            assertThat(told).containsExactly("leaderless");
        }
    }

    @Test
    void aLeaderWhoseDiskHangsStepsDownWhileItsTicksGoOn() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var hung = cluster.leader();
            hung.stuck.add(Engine.Stage.WAL);
            var put = hung.put("key", "value");
            cluster.pass(5_000);

            assertThat(hung.leads()).isFalse();
            assertThat(cluster.leader()).isNotSameAs(hung);
            var other = cluster.leader().put("other", "value");
            cluster.settle();
            assertThat(other.values).hasSize(1);

            hung.stuck.clear();
            cluster.pass(1_000);
            assertThat(hung.get("other")).isEqualTo("value");
            assertThat(put.values.size() + put.refusals.size())
                    .as("whatever became of it, it is told at most once")
                    .isLessThanOrEqualTo(1);
        }
    }

    @Test
    void aMemberThatIsAloneKeepsLeadingWithAHungDisk() throws Exception {
        try (var cluster = InMemoryCluster.started("a")) {
            var only = cluster.one("a");
            only.stuck.add(Engine.Stage.WAL);
            var put = only.put("key", "value");
            cluster.pass(5_000);
            assertThat(only.leads()).isTrue();
            assertThat(put.isOpen()).isTrue();
            only.stuck.clear();
            cluster.settle();
            assertThat(put.values).hasSize(1);
        }
    }

    @Test
    void aFollowerWithASlowDiskDoesNotHoldUpTheQuorum() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            cluster.follower().stuck.add(Engine.Stage.WAL);
            var put = cluster.leader().put("key", "value");
            cluster.settle();
            assertThat(put.values).hasSize(1);
        }
    }

    @Test
    void aFollowerWhoseDiskHangsTakesOnlySoMuchIntoMemoryAndCatchesUpAfterwards() throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "c")) {
            for (var one : cluster.all.values()) {
                one.logLimits = LogLimits.DEFAULTS.withUnwrittenBytes(10_000);
                one.start();
            }
            cluster.untilLed();
            var hung = cluster.follower();
            hung.stuck.add(Engine.Stage.WAL);
            long before = hung.state().status().lastIndex();
            for (int i = 1; i <= 100; i++) {
                cluster.leader().put("key", "x".repeat(1_000) + i);
                cluster.pass(100);
            }
            assertThat(hung.state().status().lastIndex() - before).isBetween(5L, 15L);

            hung.stuck.clear();
            cluster.pass(1_000);
            assertThat(hung.get("key")).endsWith("x100");
        }
    }

    /// The WAL segments are large enough for the test, as if the WALs had their own disks.
    private static InMemoryCluster withLittleMemoryForTheirBackends() throws Exception {
        var cluster = new InMemoryCluster("a", "b", "c");
        for (var one : cluster.all.values()) {
            one.logLimits = LogLimits.DEFAULTS.withPendingBytes(20_000);
            one.walOptions = new WalOptions(1 << 20);
            one.start();
        }
        cluster.untilLed();
        return cluster;
    }

    @Test
    void aFollowerWithoutRoomForItsBackendFileTakesOnlySoMuchIntoMemoryAndCatchesUpAfterwards() throws Exception {
        try (var cluster = withLittleMemoryForTheirBackends()) {
            var full = cluster.follower();
            full.disk.limitCapacity(full.disk.usedBytes());
            for (int i = 1; i <= 200; i++) {
                cluster.leader().put("key", "x".repeat(1_000) + i);
                commitAndPass(cluster, 100);
            }
            assertThat(full.engine().machine().backend().pendingBytes()).isBetween(20_000L, 30_000L);
            assertThat(full.fatal).isEmpty();

            full.disk.limitCapacity(Long.MAX_VALUE);
            commitAndPass(cluster, 3_000);
            assertThat(full.get("key")).endsWith("x200");
        }
    }

    @Test
    void aLeaderWithoutRoomForItsBackendFileLetsSomebodyElseLead() throws Exception {
        try (var cluster = withLittleMemoryForTheirBackends()) {
            var full = cluster.leader();
            full.disk.limitCapacity(full.disk.usedBytes());
            for (int i = 1; i <= 50; i++) {
                full.put("key", "x".repeat(1_000));
                commitAndPass(cluster, 100);
            }
            assertThat(full.state().status().role()).isEqualTo(Role.FOLLOWER);
            var put = cluster.leader().put("key", "value");
            commitAndPass(cluster, 100);
            assertThat(put.values).hasSize(1);
            assertThat(full.fatal).isEmpty();
            full.disk.limitCapacity(Long.MAX_VALUE);
        }
    }

    @Test
    void aLeaderWithoutRoomGoesOnWhereNobodyCouldLeadWithoutIt() throws Exception {
        try (var cluster = withLittleMemoryForTheirBackends()) {
            var full = cluster.leader();
            cluster.follower().kill();
            full.disk.limitCapacity(full.disk.usedBytes());
            for (int i = 1; i <= 100; i++) {
                full.put("key", "x".repeat(1_000));
                commitAndPass(cluster, 100);
            }
            assertThat(full.leads()).isTrue();
            var read = full.linearize();
            cluster.settle();
            assertThat(read.values).hasSize(1);
            full.disk.limitCapacity(Long.MAX_VALUE);
        }
    }

    @Test
    void aLeaderWithoutRoomLetsSomebodyElseLeadAsSoonAsAQuorumOfOthersIsThere() throws Exception {
        try (var cluster = withLittleMemoryForTheirBackends()) {
            var full = cluster.leader();
            var away = cluster.follower();
            away.kill();
            full.disk.limitCapacity(full.disk.usedBytes());
            for (int i = 1; i <= 50; i++) {
                full.put("key", "x".repeat(1_000));
                commitAndPass(cluster, 100);
            }
            commitAndPass(cluster, 130_000);
            assertThat(full.leads()).isTrue();
            away.start();
            commitAndPass(cluster, 10_000);
            assertThat(full.leads()).isFalse();
            full.disk.limitCapacity(Long.MAX_VALUE);
        }
    }

    @Test
    void aLeaderThatWritesItsBackendFileSlowlyGoesOn() throws Exception {
        try (var cluster = withLittleMemoryForTheirBackends()) {
            var slow = cluster.leader();
            slow.stuck.add(Engine.Stage.BOLT);
            for (int i = 1; i <= 80; i++) {
                slow.put("key", "x".repeat(1_000));
                commitAndPass(cluster, 100);
            }
            assertThat(slow.engine().machine().backend().pendingBytes()).isGreaterThan(20_000);
            assertThat(slow.leads()).isTrue();
            slow.stuck.clear();
            commitAndPass(cluster, 100);
            var put = slow.put("key", "value");
            commitAndPass(cluster, 100);
            assertThat(put.values).hasSize(1);
        }
    }

    @Test
    void aLeaderWhoseBackendFileTakesNothingForAMinuteLetsSomebodyElseLead() throws Exception {
        try (var cluster = withLittleMemoryForTheirBackends()) {
            var hung = cluster.leader();
            hung.stuck.add(Engine.Stage.BOLT);
            for (int i = 1; i <= 50; i++) {
                hung.put("key", "x".repeat(1_000));
                commitAndPass(cluster, 100);
            }
            commitAndPass(cluster, 50_000);
            assertThat(hung.leads()).isTrue();
            commitAndPass(cluster, 15_000);
            assertThat(hung.leads()).isFalse();
            var put = cluster.leader().put("key", "value");
            commitAndPass(cluster, 100);
            assertThat(put.values).hasSize(1);
        }
    }

    @Test
    void whereNobodyHasRoomReadsGoOnWhoeverLeads() throws Exception {
        try (var cluster = withLittleMemoryForTheirBackends()) {
            for (var one : cluster.all.values()) {
                one.disk.limitCapacity(one.disk.usedBytes());
            }
            for (int i = 1; i <= 200; i++) {
                cluster.leader().put("key", "x".repeat(1_000));
                commitAndPass(cluster, 100);
            }
            assertThat(canRead(cluster)).isTrue();

            cluster.leader().kill();
            commitAndPass(cluster, 5_000);
            assertThat(canRead(cluster)).isTrue();
            for (var one : cluster.all.values()) {
                one.disk.limitCapacity(Long.MAX_VALUE);
            }
        }
    }

    private static boolean canRead(InMemoryCluster cluster) throws Exception {
        var read = cluster.leader().linearize();
        cluster.settle();
        return !read.values.isEmpty();
    }

    /// Advances time with periodic backend commits, like a member's scheduler.
    private static void commitAndPass(InMemoryCluster cluster, long millis) throws Exception {
        for (long passed = 0; passed < millis; passed += 100) {
            for (var one : cluster.all.values()) {
                if (one.engine != null) {
                    one.engine.timers().commit();
                }
            }
            cluster.pass(100);
        }
    }

    @Test
    void ticksThatPileUpWhileTheLoopIsBusyCountOnce() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var follower = cluster.follower();
            long term = follower.state().status().term();
            for (int i = 0; i < 200; i++) {
                follower.engine().timers().tick();
            }
            cluster.settle();
            assertThat(follower.state().status().term()).isEqualTo(term);
            assertThat(follower.state().status().leader())
                    .isEqualTo(cluster.leader().id());
        }
    }

    @Test
    void aStoppedMemberThatGoesOnDoesNotDisturbTheLeader() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var leader = cluster.leader();
            var follower = cluster.follower();
            long term = leader.state().status().term();
            follower.paused = true;
            cluster.pass(10_000);
            follower.paused = false;
            cluster.pass(1_000);
            assertThat(leader.leads()).isTrue();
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
            cluster.pass(1_000);
            follower.start();
            cluster.cutOff(follower);
            cluster.pass(4_000);
            cluster.heal();
            cluster.pass(5_000);
            assertThat(leader.leads()).isTrue();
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
            cluster.passOnly(way -> way.to() != follower);
            cluster.pass(4_000);
            cluster.heal();
            cluster.pass(5_000);
            assertThat(cluster.leader().state().status().term()).isEqualTo(term);
        }
    }

    // Proposals that wait for a leader

    @Test
    void aProposalWaitsForALeader() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var old = cluster.leader();
            var follower = cluster.follower();
            old.kill();
            cluster.pass(600);
            // The follower may still know the old leader, and would lose a proposal by forwarding it there.
            cluster.passOnly(_ -> false);
            cluster.pass(3_000);
            var put = follower.put("key", "value");
            cluster.settle();
            assertThat(follower.state().status().leader()).isZero();
            assertThat(put.isOpen()).isTrue();

            cluster.heal();
            cluster.pass(3_000);

            assertThat(put.values).hasSize(1);
            assertThat(follower.get("key")).isEqualTo("value");
        }
    }

    @Test
    void proposalsThatWaitKeepTheirOrder() throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "c")) {
            for (var one : cluster.all.values()) {
                one.start();
            }
            var one = cluster.one("a");
            for (int i = 0; i < 20; i++) {
                one.put("key", "value" + i);
                if (i == 10) {
                    cluster.settle();
                }
            }
            cluster.untilLed();
            cluster.settle();
            assertThat(one.get("key")).isEqualTo("value19");
            assertThat(one.engine().machine().store().view().revision()).isEqualTo(21);
        }
    }

    @Test
    void withoutALeaderAProposalIsGivenUpInTheEndAndNeverProposedLater() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var follower = cluster.follower();
            cluster.passOnly(_ -> false);
            cluster.pass(3_000);
            var put = follower.put("key", "value");
            cluster.pass(7_500);
            assertThat(put.refusals).containsExactly(Refusal.TIMED_OUT);

            cluster.heal();
            cluster.pass(3_000);
            assertThat(follower.get("key")).isNull();
        }
    }

    @Test
    void aProposalThatAnotherMemberPassesOnWaitsForALeaderToo() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var leader = cluster.leader();
            var follower = cluster.follower();
            var put = new Kept<Long>();
            // Nothing is appended during a transfer, and the follower still forwards to the old leader.
            cluster.passOnly(way -> way.from() == follower && way.to() == leader);
            leader.engine().consensus().transferLeader(follower.id(), put);
            leader.engine().turn(Engine.Stage.RAFT);
            var passedOn = follower.put("key", "value");
            cluster.settle();
            assertThat(passedOn.isOpen()).isTrue();

            cluster.heal();
            cluster.pass(3_000);
            assertThat(passedOn.values).hasSize(1);
        }
    }

    @Test
    void nothingIsProposedTwice() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            for (int i = 0; i < 20; i++) {
                var key = "key" + i;
                var old = cluster.leader();
                var puts = cluster.all.values().stream()
                        .map(one -> one.put(key, "value"))
                        .toList();
                for (int turns = 0; turns < i; turns++) {
                    cluster.turnOnce();
                }
                cluster.cutOff(old);
                cluster.pass(2_500);
                cluster.heal();
                cluster.pass(2_500);
                long acknowledged =
                        puts.stream().filter(put -> !put.values.isEmpty()).count();
                assertThat(cluster.leader().versionOf(key)).isBetween(acknowledged, 3L);
            }
        }
    }

    // Leader transfer

    @Test
    void leadershipMovesToTheMemberThatWasChosen() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            for (var target : cluster.all.values()) {
                var moved = new Kept<Long>();
                cluster.leader().engine().consensus().transferLeader(target.id(), moved);
                cluster.settle();
                assertThat(moved.values).containsExactly(target.id());
                assertThat(target.leads()).isTrue();
            }
        }
    }

    @Test
    void onlyTheLeaderHandsOver() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var moved = new Kept<Long>();
            cluster.follower()
                    .engine()
                    .consensus()
                    .transferLeader(cluster.follower().id(), moved);
            assertThat(moved.refusals).containsExactly(Refusal.NOT_LEADER);
        }
    }

    @Test
    void aTransferToAMemberThatIsDownIsGivenUpAndTheLeaderGoesOn() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var leader = cluster.leader();
            var down = cluster.follower();
            long id = down.id();
            down.kill();
            var moved = new Kept<Long>();
            leader.engine().consensus().transferLeader(id, moved);
            cluster.settle();
            var put = leader.put("key", "value");
            cluster.settle();
            assertThat(put.isOpen())
                    .as("while leadership moves, proposals wait")
                    .isTrue();

            cluster.pass(1_100);
            assertThat(put.values).as("and go on when it doesn't").hasSize(1);
            assertThat(leader.leads()).isTrue();
            cluster.pass(7_000);
            assertThat(moved.refusals).containsExactly(Refusal.TIMED_OUT_TRANSFER);
        }
    }

    // Timeout errors

    @Test
    void aProposalOfALeaderWithoutAQuorumTimesOutForLackOfAConnection() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var leader = cluster.leader();
            cluster.cutOff(leader);
            var put = leader.put("key", "value");
            cluster.time.advance(7_000);
            leader.engine().timers().sweep();
            assertThat(leader.state().status().role()).isEqualTo(Role.LEADER);
            assertThat(put.refusals).containsExactly(Refusal.TIMED_OUT_CONNECTION_LOST);
        }
    }

    @Test
    void aProposalFromBeforeTheElectionIsSaidToHaveMetAFailedLeader() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var old = cluster.leader();
            var next = cluster.follower();
            old.kill();
            // The proposal is forwarded to the dead leader, and is lost.
            var put = next.put("key", "value");
            for (int i = 0; !next.leads(); i++) {
                assertThat(i).isLessThan(30);
                if (i > 2) {
                    next.engine().consensus().campaign();
                }
                cluster.pass(100);
            }
            cluster.pass(7_500);
            assertThat(put.refusals).containsExactly(Refusal.TIMED_OUT_LEADER_FAILED);
        }
    }

    // Proposals lost in a leader change

    @Test
    void aProposalLostInALeaderChangeEndsSoonAfterTheNewTermIsAppliedAndIsNotRepeated() throws Exception {
        for (boolean proposerSucceeds : new boolean[] {false, true}) {
            try (var cluster = InMemoryCluster.started("a", "b", "c")) {
                var old = cluster.leader();
                var proposer = cluster.follower();
                var third = cluster.all.values().stream()
                        .filter(one -> one != old && one != proposer)
                        .findFirst()
                        .orElseThrow();
                // A Go leader drops forwarded proposals while it transfers leadership.
                cluster.weather = messages -> messages.getFirst() instanceof Message.Propose ? List.of() : messages;
                var put = proposer.put("key", "value");
                var change = new Kept<ConfChangeResult>();
                long thirdId = third.id();
                proposer.engine().proposer().reconfigure(id -> Members.remove(id, thirdId), change);
                cluster.pass(500);
                assertThat(put.isOpen()).as("its leader may still commit it").isTrue();
                cluster.weather = messages -> messages;

                old.engine().consensus().transferLeader((proposerSucceeds ? proposer : third).id(), new Kept<>());
                cluster.settle();
                cluster.pass(200);
                assertThat(put.refusals).containsExactly(Refusal.TIMED_OUT_LEADER_FAILED);
                assertThat(change.refusals).containsExactly(Refusal.TIMED_OUT_LEADER_FAILED);
                cluster.pass(8_000);
                assertThat(cluster.leader().versionOf("key")).isZero();
                assertThat(cluster.leader().state().membership().ids()).hasSize(3);
            }
        }
    }

    @Test
    void aProposalOfTheNewTermOutlivesThoseOfTheOldOne() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var old = cluster.leader();
            old.engine().consensus().transferLeader(cluster.follower().id(), new Kept<>());
            cluster.settle();
            cluster.leader().stuck.add(Engine.Stage.RAFT);
            var put = old.put("key", "value");
            cluster.pass(500);
            cluster.leader().stuck.clear();
            cluster.pass(100);
            assertThat(put.values).hasSize(1);
        }
    }

    @Test
    void aProposalThatTheOldLeaderForwardsAfterItsTransferSucceeds() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var next = cluster.follower();
            cluster.leader().engine().consensus().transferLeader(next.id(), new Kept<>());
            var puts = cluster.all.values().stream()
                    .map(one -> one.put("key", "value"))
                    .toList();
            cluster.pass(300);
            assertThat(next.leads()).isTrue();
            assertThat(puts).allSatisfy(put -> assertThat(put.values).hasSize(1));
        }
    }
}
