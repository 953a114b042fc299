package dev.cetera.node.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.cluster.MemberId;
import dev.cetera.config.Clustering;
import dev.cetera.disk.FakeDisk;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.node.engine.InMemoryCluster.TestMember;
import dev.cetera.node.engine.OtherPrograms;
import dev.cetera.raft.Message;
import dev.cetera.recovery.LogStatus;
import dev.cetera.recovery.RecoveryPlan;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// Members with a new log, whose IDs have or have not run before. `WipeSimulation` adds faults.
class VoteGuardTest {
    private static void wipe(TestMember member, Clustering.Beginning beginning) {
        member.engine = null;
        member.disk = new FakeDisk(2);
        member.config = member.config.withClustering(Clustering.DEFAULTS.withBeginning(beginning));
    }

    /// Leaves `a` down with a write that `c` lacks, and `b` emptied beside `c`.
    private static InMemoryCluster emptiedBesideLaggingMember(Clustering.Beginning beginning) throws Exception {
        var cluster = InMemoryCluster.started("a", "b", "c");
        cluster.write("first");
        cluster.member("c").stop();
        cluster.advanceTime(5_000);
        cluster.write("payment");
        cluster.member("a").kill();
        wipe(cluster.member("b"), beginning);
        // With `new` it starts only while no peer responds, and with `existing` only while one does.
        for (var name : beginning == Clustering.Beginning.FOUND ? List.of("b", "c") : List.of("c", "b")) {
            cluster.member(name).start();
            cluster.advanceTime(100);
        }
        return cluster;
    }

    @ParameterizedTest
    @EnumSource(Clustering.Beginning.class)
    void emptiedMemberElectsNoLeaderThatLacksAWrite(Clustering.Beginning beginning) throws Exception {
        try (var cluster = emptiedBesideLaggingMember(beginning)) {
            var emptied = cluster.member("b");
            cluster.assertNoLeader();
            assertThat(emptied.node().report().getAbstains()).isTrue();
            assertThat(emptied.node().report().getFaultsList())
                    .singleElement()
                    .asString()
                    .contains("lost its data", "cluster recover");

            cluster.member("a").start();
            cluster.awaitReady();
            for (var member : cluster.members.values()) {
                assertThat(member.get("payment")).isEqualTo("value");
            }
            assertThat(emptied.node().report().getFaultsList()).isEmpty();

            cluster.member("a").kill();
            emptied.kill();
            emptied.start();
            cluster.advanceTime(5_000);
            cluster.write("with its vote");
        }
    }

    @Test
    void theAnswerSurvivesARestart() throws Exception {
        try (var cluster = emptiedBesideLaggingMember(Clustering.Beginning.FOUND)) {
            cluster.assertNoLeader();
            cluster.member("b").kill();
            cluster.member("b").start();
            // An emptied `a` has the bootstrap entries alone, and lists no member as having run.
            cluster.member("c").kill();
            wipe(cluster.member("a"), Clustering.Beginning.FOUND);
            cluster.member("a").start();
            cluster.assertNoLeader();
        }
    }

    @Test
    void emptiedMemberAcknowledgesNothingToALeaderThatTheOthersDoNotConfirm() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var emptied = cluster.follower();
            wipe(emptied, Clustering.Beginning.JOIN);
            cluster.leader().stop();
            cluster.members.values().stream()
                    .filter(member -> member.engine == null && member != emptied)
                    .findFirst()
                    .orElseThrow()
                    .start();
            cluster.awaitReady();
            var leader = cluster.leader();
            cluster.partition(cluster.follower());
            emptied.start();

            var put = leader.put("key", "value");
            cluster.advanceTime(500);
            assertThat(put.values).isEmpty();
            assertThat(emptied.state().status().lastIndex()).isZero();

            cluster.heal();
            cluster.awaitReady();
            assertThat(emptied.get("key")).isEqualTo("value");
        }
    }

    @Test
    void oneOfTwoVotersVotesForTheOtherAndCatchesUp() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b")) {
            cluster.write("key");
            wipe(cluster.member("b"), Clustering.Beginning.JOIN);
            cluster.advanceTime(5_000);
            cluster.member("b").start();
            cluster.awaitReady();
            assertThat(cluster.member("b").get("key")).isEqualTo("value");
            assertThat(cluster.member("b").node().report().getAbstains()).isFalse();
        }
    }

    @Test
    void lateInitialMemberVotesBeforeItHasSeenALeader() throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "c")) {
            cluster.member("a").start();
            cluster.member("b").start();
            cluster.awaitReady();
            cluster.write("key");
            cluster.leader().kill();
            cluster.advanceTime(5_000);
            cluster.member("c").start();
            cluster.awaitReady();
            assertThat(cluster.member("c").get("key")).isEqualTo("value");
        }
    }

    @Test
    void newMemberGivesNoVoteWithoutAnAnswerAndCatchesUpWithoutOne() throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "c")) {
            cluster.listsMembers = _ -> false;
            cluster.member("a").start();
            cluster.member("b").start();
            cluster.assertNoLeader();
            cluster.listsMembers = _ -> true;
            cluster.awaitReady();
            cluster.write("key");

            cluster.listsMembers = _ -> false;
            cluster.member("c").start();
            cluster.awaitReady();
            assertThat(cluster.member("c").get("key")).isEqualTo("value");
        }
    }

    @Test
    void memberThatHasPublishedItselfDoesNotTakeThatForAnEarlierRun() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            cluster.write("key");
            cluster.members.values().forEach(TestMember::kill);
            cluster.listsMembers = _ -> false;
            cluster.member("b").start();
            cluster.member("c").start();
            cluster.awaitReady();
            cluster.write("more");
        }
    }

    @ParameterizedTest
    @CsvSource({"1, LOST", "3, NEW", "3, LOST"})
    void markerEndsWhenEtcdHasRunTheDirectory(int size, LogStatus.State marker) throws Exception {
        try (var cluster = size == 1 ? InMemoryCluster.started("a") : InMemoryCluster.started("a", "b", "c")) {
            cluster.write("payment");
            for (var member : cluster.members.values()) {
                member.stop();
                member.disk.put(marker.marker(member.config.memberDir()), new byte[0]);
                OtherPrograms.commitAsEtcd(member);
            }
            for (var member : cluster.members.values()) {
                member.start();
                member.kill(); // the start has erased the sign of etcd
                member.start();
            }
            cluster.awaitReady();
            cluster.write("key");
        }
    }

    @Test
    void markerOutlivesACrashBeforeTheFirstCommitOfTheBackend() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var emptied = cluster.leader();
            wipe(emptied, Clustering.Beginning.JOIN);
            cluster.advanceTime(5_000);
            // It receives a part of the log, and is told of no commit.
            cluster.messageFilter = messages -> messages.stream()
                    .map(message -> message instanceof Message.Append append && append.to() == emptied.id()
                            ? new Message.Append(
                                    append.to(),
                                    append.from(),
                                    append.term(),
                                    append.prevTerm(),
                                    append.prevIndex(),
                                    append.entries(),
                                    0)
                            : message)
                    .filter(message -> !(message instanceof Message.Heartbeat heartbeat
                            && heartbeat.to() == emptied.id()
                            && heartbeat.commit() > 0))
                    .toList();
            emptied.start();
            cluster.advanceTime(3_000);
            assertThat(emptied.state().status().lastIndex()).isGreaterThan(3);
            emptied.kill();
            emptied.start();
            assertThat(emptied.node().report().getAbstains()).isTrue();
        }
    }

    @Test
    void twoEmptiedMembersNameTheMemberWithData() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            cluster.write("payment");
            var emptied = List.of(cluster.member("b"), cluster.member("c"));
            emptied.forEach(member -> wipe(member, Clustering.Beginning.JOIN));
            cluster.advanceTime(5_000);
            for (var member : emptied) {
                member.start();
            }
            cluster.assertNoLeader();
            for (var member : emptied) {
                assertThat(member.state().health().abstentionWait())
                        .contains(
                                "cluster recover",
                                MemberId.text(cluster.member("a").id()) + " \"a\"")
                        .doesNotContain("down");
            }

            cluster.member("c").stop();
            cluster.advanceTime(5_000);
            assertThat(cluster.member("b").state().health().abstentionWait())
                    .contains("start the voters that are down");
        }
    }

    @Test
    void flagIsRefusedOnlyIfTheLossIsKnownAndPlanAlsoIfItIsNot() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            cluster.write("payment");
            for (var member : cluster.members.values()) {
                member.stop();
            }
            var emptied = cluster.member("b");
            wipe(emptied, Clustering.Beginning.FOUND);
            emptied.start();
            cluster.advanceTime(5_000);
            assertThat(refusal(emptied)).contains("has no data", "--force-new-cluster");
            var unaware = emptied.disk.copy();

            cluster.member("a").start();
            cluster.advanceTime(5_000);
            assertThat(refusal(emptied)).contains("has lost its data");
            emptied.stop();
            cluster.member("a").stop();
            emptied.config = emptied.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
            var marker = LogStatus.State.LOST.marker(emptied.config.memberDir());
            assertThatThrownBy(emptied::start).hasMessageContainingAll("has lost its data", "delete " + marker);

            emptied.disk.delete(marker);
            for (var disk : List.of(emptied.disk, unaware)) {
                emptied.disk = disk;
                emptied.start();
                cluster.awaitReady();
                cluster.write("key");
                emptied.stop();
            }
        }
    }

    private static String refusal(TestMember member) {
        return new RecoveryPlan(member.node().report(), member.node().members(), Map.of(), 1).refusal();
    }

    @Test
    void confirmationForAnEarlierProcessIsIgnored() throws Exception {
        try (var cluster = emptiedBesideLaggingMember(Clustering.Beginning.JOIN)) {
            var emptied = cluster.member("b");
            long other = cluster.member("c").id();
            assertThat(emptied.engine()
                            .receiver()
                            .receive(new Message.ReadIndexReply(emptied.id(), other, 9, 0, new byte[16])))
                    .isTrue();
            cluster.assertNoLeader();
        }
    }
}
