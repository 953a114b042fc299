package dev.cetera.node.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.Clustering;
import dev.cetera.disk.FakeDisk;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.node.engine.InMemoryCluster.TestMember;
import dev.cetera.raft.Message;
import dev.cetera.recovery.RecoveryFiles;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Members with a new log, whose IDs have or have not run before. `WipeSimulation` adds faults.
class VoteGuardTest {
    private static void wipe(TestMember member, Clustering.Beginning beginning) {
        member.engine = null;
        member.disk = new FakeDisk(2);
        member.config = member.config.withClustering(Clustering.DEFAULTS.withBeginning(beginning));
    }

    private static void write(InMemoryCluster cluster, String key) throws Exception {
        var put = cluster.leader().put(key, "value");
        cluster.advanceTime(200);
        assertThat(put.values).hasSize(1);
    }

    private static void assertNoLeader(InMemoryCluster cluster) throws Exception {
        for (int i = 0; i < 100; i++) {
            cluster.advanceTime(100);
            assertThat(cluster.members.values()).noneMatch(TestMember::isLeader);
        }
    }

    /// Leaves `a` down with a write that `c` lacks, and `b` emptied beside `c`.
    private static InMemoryCluster emptiedBesideLaggingMember(Clustering.Beginning beginning) throws Exception {
        var cluster = InMemoryCluster.started("a", "b", "c");
        write(cluster, "first");
        cluster.member("c").stop();
        cluster.advanceTime(5_000);
        write(cluster, "payment");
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
            assertNoLeader(cluster);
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
            write(cluster, "with its vote");
        }
    }

    @Test
    void theAnswerSurvivesARestart() throws Exception {
        try (var cluster = emptiedBesideLaggingMember(Clustering.Beginning.FOUND)) {
            assertNoLeader(cluster);
            cluster.member("b").kill();
            cluster.member("b").start();
            // An emptied `a` has the bootstrap entries alone, and lists no member as having run.
            cluster.member("c").kill();
            wipe(cluster.member("a"), Clustering.Beginning.FOUND);
            cluster.member("a").start();
            assertNoLeader(cluster);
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
            write(cluster, "key");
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
            write(cluster, "key");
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
            assertNoLeader(cluster);
            cluster.listsMembers = _ -> true;
            cluster.awaitReady();
            write(cluster, "key");

            cluster.listsMembers = _ -> false;
            cluster.member("c").start();
            cluster.awaitReady();
            assertThat(cluster.member("c").get("key")).isEqualTo("value");
        }
    }

    @Test
    void memberThatHasPublishedItselfDoesNotTakeThatForAnEarlierRun() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            write(cluster, "key");
            cluster.members.values().forEach(TestMember::kill);
            cluster.listsMembers = _ -> false;
            cluster.member("b").start();
            cluster.member("c").start();
            cluster.awaitReady();
            write(cluster, "more");
        }
    }

    @Test
    void markerThatEtcdHasLeftDoesNotStopTheOnlyMember() throws Exception {
        try (var cluster = InMemoryCluster.started("a")) {
            var member = cluster.member("a");
            member.stop();
            member.disk.put(member.config.memberDir().resolve(RecoveryFiles.LOST_LOG), new byte[0]);
            member.start();
            cluster.awaitReady();
            write(cluster, "key");
        }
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
            assertNoLeader(cluster);
        }
    }
}
