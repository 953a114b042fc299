package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.config.Clustering;
import dev.cetera.disk.FakeDisk;
import dev.cetera.node.Callback;
import dev.cetera.node.StartException;
import dev.cetera.node.bootstrap.FirstStart;
import dev.cetera.node.bootstrap.SoleStart;
import dev.cetera.node.engine.InMemoryCluster.TestMember;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The first member of a cluster that has grown from it, as with kubeadm, loses its directory.
class UnlistedCallersTest {
    private InMemoryCluster cluster;
    private TestMember first;

    @BeforeEach
    void growAndEmptyTheFirstMember() throws Exception {
        cluster = InMemoryCluster.started("a");
        first = cluster.member("a");
        cluster.join("b");
        cluster.join("c");
        cluster.write("old");
        first.engine = null;
        first.disk = new FakeDisk(2);
        cluster.advanceTime(5_000);
    }

    @AfterEach
    void close() throws Exception {
        cluster.close();
    }

    private void bootstrapUnheard() throws Exception {
        cluster.partition(first);
        first.start();
        cluster.awaitReady();
        first.put("new", "value");
        cluster.advanceTime(200);
    }

    private void assertServesAndReportsASplit() throws Exception {
        cluster.heal();
        cluster.advanceTime(10_000);
        assertThat(first.fatalErrors).isEmpty();
        var put = first.put("later", "value");
        cluster.advanceTime(200);
        assertThat(put.values).hasSize(1);
        assertThat(first.get("new")).isEqualTo("value");
        assertThat(first.get("old")).isNull();
        assertThat(first.node().report().getFaultsList()).anyMatch(fault -> fault.contains("split"));
    }

    @Test
    void callDuringItsStartMakesItJoinAsAnEmptiedMember() throws Exception {
        cluster.callsEarly = true;
        first.start();
        assertThat(first.node().report().getAbstains()).isTrue();
        cluster.awaitReady();
        assertThat(first.get("old")).isEqualTo("value");
    }

    @Test
    void failedStartAsAnEmptiedMemberLeavesADirectoryThatCannotBootstrap() throws Exception {
        var firstStart = new FirstStart(first.disk, first.config);
        cluster.callsEarly = true;
        first.start();
        first.stop();
        firstStart.removeFilesIfUnused();

        cluster.callsEarly = false;
        cluster.partition(first);
        first.start();
        cluster.advanceTime(10_000);
        assertThat(first.isLeader()).isFalse();
        assertThat(first.state().health().abstentionWait()).contains("lost its data");
    }

    @Test
    void callSoonAfterItsBootstrapStopsItUntilTheOperatorInsists() throws Exception {
        bootstrapUnheard();
        first.stop();
        first.start();
        cluster.heal();
        for (int i = 0; i < 50 && first.fatalErrors.isEmpty(); i++) {
            cluster.advanceTime(100);
        }
        assertThat(first.fatalErrors.getFirst())
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll("second cluster", "http://b:2380", "member remove", "--force-new-cluster");
        assertThat(first.get("old")).isNull();
        first.kill();
        first.fatalErrors.clear();
        assertThatThrownBy(first::start).hasMessageContaining("second cluster");

        for (var restart : List.of(Clustering.Restart.ALONE, Clustering.Restart.AS_MEMBER)) {
            first.config = first.config.withClustering(Clustering.DEFAULTS.withRestart(restart));
            first.start();
            assertServesAndReportsASplit();
            first.stop();
        }
    }

    @Test
    void refusalEndsIfEtcdHasAddedMembersSince() throws Exception {
        cluster.member("b").stop();
        cluster.member("c").stop();
        first.start();
        cluster.awaitReady();
        cluster.join("d");
        first.stop();
        new SoleStart(0, "second cluster").write(first.disk, first.config.memberDir());
        first.start();
        cluster.awaitReady();
        cluster.write("key");
    }

    @Test
    void callAfterTenMinutesIsOnlyReported() throws Exception {
        bootstrapUnheard();
        cluster.time.advanceWithoutTick(600_000);
        assertServesAndReportsASplit();
    }

    @Test
    void forgottenMemberStopsNoNewCluster() throws Exception {
        cluster.member("c").stop();
        cluster.callsEarly = true;
        first.start();
        cluster.advanceTime(200);
        first.put("new", "value");
        assertServesAndReportsASplit();
    }

    @Test
    void newClusterThatHasGrownGivesAFormerMemberNoVote() throws Exception {
        cluster.member("b").stop();
        cluster.member("c").stop();
        bootstrapUnheard();
        cluster.heal();
        var others = List.of(cluster.join("d"), cluster.join("e"));
        first.stop();
        for (var other : others) {
            other.stop();
        }
        first.start();
        cluster.member("b").start();
        cluster.assertNoLeader();

        for (var other : others) {
            other.start();
        }
        assertServesAndReportsASplit();
    }

    @Test
    void firstMemberThatLagsFollowsALeaderThatItDoesNotList() throws Exception {
        try (var growing = InMemoryCluster.started("a")) {
            var lagging = growing.member("a");
            growing.join("b");
            growing.join("c");
            growing.join("d");
            lagging.stop();
            growing.advanceTime(5_000);
            for (var member : growing.members.values()) {
                if (member.engine != null) {
                    member.stop();
                    member.config = member.config.withClustering(
                            member.config.clustering().withCaution(Clustering.Caution.NONE));
                    member.start();
                }
            }
            growing.awaitReady();
            var added = growing.join("e");
            growing.leader().engine().consensus().transferLeader(added.id(), Callback.noop());
            growing.advanceTime(1_000);
            assertThat(added.isLeader()).isTrue();
            growing.write("key");

            growing.allowLinks(link -> link.from() == added || link.to() == added);
            lagging.start();
            growing.awaitReady();
            assertThat(lagging.get("key")).isEqualTo("value");
            assertThat(lagging.node().report().getFaultsList()).noneMatch(fault -> fault.contains("split"));
        }
    }
}
