package dev.cetera.node.bootstrap;

import static dev.cetera.node.engine.OtherPrograms.restore;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.config.Clustering;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.node.StartException;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.node.engine.InMemoryCluster.TestMember;
import dev.cetera.node.engine.OtherPrograms;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.wal.Wal;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The first start of a restored directory. All restores here keep the IDs of a bootstrap, as etcdutl's do.
class RestoredMemberTest {
    private static final Path WAL_DIR = Path.of("/fast/wal");
    private static final Path RESTORED_WAL_DIR = Path.of("/data/member/wal");
    private static final String DEFAULT_IDENTITY = "default=http://localhost:2380";

    private static byte[] snapshot;

    @BeforeAll
    static void takeSnapshot() throws Exception {
        snapshot = OtherPrograms.snapshot();
    }

    private static InMemoryCluster restored(String... names) throws Exception {
        var cluster = new InMemoryCluster(names);
        for (var member : cluster.members.values()) {
            restore(member, snapshot);
        }
        return cluster;
    }

    private static void startAll(InMemoryCluster cluster) throws Exception {
        for (var member : cluster.members.values()) {
            member.start();
        }
        cluster.awaitReady();
    }

    /// Each member is needed for a quorum in turn.
    private static void assertAllVote(InMemoryCluster cluster) throws Exception {
        for (var member : cluster.members.values()) {
            member.kill();
            cluster.advanceTime(5_000);
            cluster.write("without " + member.name);
            member.start();
            cluster.awaitReady();
            assertThat(member.get("restored")).isEqualTo("value");
        }
    }

    @Test
    void memberThatIsRestoredAgainElectsNoLeaderThatLacksAWrite() throws Exception {
        try (var cluster = restored("a", "b", "c")) {
            startAll(cluster);
            cluster.write("first");
            cluster.member("c").stop();
            cluster.advanceTime(5_000);
            cluster.write("payment");
            cluster.member("a").kill();
            restore(cluster.member("b"), snapshot);
            cluster.member("b").start();
            cluster.advanceTime(3_000);
            cluster.member("c").start();
            cluster.assertNoLeader();
            assertThat(cluster.member("b").state().health().abstentionWait()).contains("restored under an ID");

            cluster.member("a").start();
            cluster.awaitReady();
            assertThat(cluster.member("b").get("payment")).isEqualTo("value");
            assertAllVote(cluster);
        }
    }

    @Test
    void emptiedMemberWithItsFirstFlagsReceivesTheRestoredKeys() throws Exception {
        try (var cluster = restored("a", "b", "c")) {
            startAll(cluster);
            cluster.write("key");
            cluster.members.values().forEach(TestMember::kill);
            var emptied = cluster.member("a");
            emptied.disk = new FakeDisk(2);
            startAll(cluster);
            assertThat(emptied.get("restored")).isEqualTo("value");
        }
    }

    @Test
    void hostsThatAreRestoredAtDifferentTimesAllVote() throws Exception {
        try (var cluster = restored("a", "b", "c")) {
            for (var member : cluster.members.values()) {
                member.start();
                cluster.advanceTime(8_000);
            }
            cluster.awaitReady();
            assertAllVote(cluster);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 5})
    void hostsThatAreRestoredInTurnBesideTheOldMembersAllVote(int size) throws Exception {
        var names = List.of("a", "b", "c", "d", "e").subList(0, size).toArray(String[]::new);
        try (var cluster = InMemoryCluster.started(names)) {
            cluster.write("mistake");
            for (var member : cluster.members.values()) {
                // A leader that remembers the member's log would end it, as it ends etcd.
                cluster.members.values().stream()
                        .filter(other -> other.engine != null)
                        .forEach(TestMember::kill);
                restore(member, snapshot);
                for (var other : cluster.members.values()) {
                    other.start();
                }
                cluster.advanceTime(10_000);
                assertThat(member.get("mistake")).isNull();
            }
            cluster.awaitReady();
            for (var member : cluster.members.values()) {
                assertThat(member.get("mistake")).isNull();
                assertThat(member.state().health().logStatus().isComplete()).isTrue();
            }
            cluster.write("later");
        }
    }

    @Test
    void restoreBesideAVoterThatIsLostForGoodNamesItsRemedy() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var first = cluster.member("a");
            cluster.member("c").kill();
            for (var member : List.of(first, cluster.member("b"))) {
                restore(member, snapshot);
                member.start();
                cluster.advanceTime(3_000);
            }
            cluster.assertNoLeader();
            assertThat(first.state().health().abstentionWait()).contains("delete its member/lost-log");

            first.stop();
            first.disk.delete(first.config.memberDir().resolve("lost-log"));
            first.start();
            cluster.awaitReady();
            assertThat(first.get("restored")).isEqualTo("value");
        }
    }

    @Test
    void restoredMemberNamesALeaderThatWasNotRestored() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var member = cluster.leader();
            restore(member, snapshot);
            member.start();
            cluster.advanceTime(15_000);
            assertThat(member.publishCount).isZero();
            assertThat(member.state().health().abstentionWait()).contains("was not", "restore every member");
            cluster.write("the others still serve");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void restoreCanBeFollowedByARecovery(int size) throws Exception {
        try (var cluster = size == 1 ? restored("a") : restored("a", "b", "c")) {
            var member = cluster.member("a");
            member.start();
            assertThat(member.node().report().getMayBeEmptied()).isFalse();
            member.stop();
            member.config = member.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
            member.start();
            cluster.awaitReady();
            assertThat(member.get("restored")).isEqualTo("value");
        }
    }

    // The WAL directory

    private static TestMember withWalDir(InMemoryCluster cluster) {
        var member = cluster.member("a");
        member.config = SteppedEngine.Settings.DEFAULTS
                .withInitialCluster(member.config.initialCluster())
                .config(member.name, member.peerUrl, WAL_DIR);
        return member;
    }

    @Test
    void restoredWalMovesToAnEmptyWalDirDespiteACrashAtAnyOperation() throws Exception {
        try (var cluster = restored("a")) {
            var member = withWalDir(cluster);
            var restoredDisk = member.disk.copy();
            member.disk = restoredDisk.copy();
            assertThat(RestoredBackend.hasWal(member.disk, member.config)).isTrue();
            member.start();
            assertThat(member.disk.exists(RESTORED_WAL_DIR)).isFalse();
            for (long operation = member.disk.operations(); operation > 0; operation--) {
                member.disk = restoredDisk.copy();
                member.disk.failAt(operation, Fault.CRASH);
                try {
                    member.start();
                } catch (SimulatedCrash _) {
                    // the injected crash
                }
                member.kill();
                member.start();
                cluster.awaitReady();
                assertThat(member.get("restored")).as("crash at %d", operation).isEqualTo("value");
                assertThat(Wal.exists(member.disk, WAL_DIR)).isTrue();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void oldWalIsRefusedUntilItIsMovedAside(boolean isOfEarlierRestore) throws Exception {
        try (var cluster = isOfEarlierRestore ? restored("a") : new InMemoryCluster("a")) {
            var member = withWalDir(cluster);
            startAll(cluster);
            cluster.write("mistake");
            member.stop();
            restore(member, snapshot);
            var files = member.disk.files();
            assertThatThrownBy(member::start)
                    .isInstanceOf(StartException.class)
                    .hasMessageContainingAll(RESTORED_WAL_DIR.toString(), WAL_DIR.toString(), "aside");
            assertThat(member.disk.files()).usingRecursiveComparison().isEqualTo(files);

            member.disk.rename(WAL_DIR, WAL_DIR.resolveSibling("aside"));
            startAll(cluster);
            assertThat(member.get("restored")).isEqualTo("value");
            assertThat(member.get("mistake")).isNull();
        }
    }

    @Test
    void oldWalIsRefusedIfTheRestoredOneIsElsewhere() throws Exception {
        try (var cluster = new InMemoryCluster("a")) {
            var member = withWalDir(cluster);
            startAll(cluster);
            member.stop();
            restore(member, snapshot);
            member.disk.rename(RESTORED_WAL_DIR, Path.of("/elsewhere"));
            assertThatThrownBy(member::start).hasMessageContaining("is not that of the restore");
        }
    }

    @Test
    void memberThatHasRunWithACopyIgnoresTheLeftoverWal() throws Exception {
        try (var cluster = restored("a")) {
            var member = withWalDir(cluster);
            for (var name : member.disk.list(RESTORED_WAL_DIR)) {
                member.disk.put(WAL_DIR.resolve(name), member.disk.bytes(RESTORED_WAL_DIR.resolve(name)));
            }
            startAll(cluster);
            member.kill(); // before the backend has an entry
            OtherPrograms.commitAsEtcd(member); // which up to 3.4 stores no index without a write
            startAll(cluster);
            cluster.write("key");
            member.stop();
            startAll(cluster);
            assertThat(member.get("key")).isEqualTo("value");
            assertThat(member.disk.exists(RESTORED_WAL_DIR)).isTrue();
        }
    }

    // Restores without --initial-cluster

    @Test
    void secondHostWithTheSameIdentityIsRefusedUnlessItIsRecovered() throws Exception {
        try (var cluster = new InMemoryCluster("a", "b")) {
            var second = cluster.member("b");
            for (var member : cluster.members.values()) {
                restore(member, snapshot, DEFAULT_IDENTITY, "default");
            }
            cluster.member("a").start();
            cluster.awaitReady();
            var files = second.disk.files();
            assertThatThrownBy(second::start)
                    .isInstanceOf(StartException.class)
                    .hasMessageContainingAll("http://a:2380", "a cluster of its own", "--initial-cluster");
            assertThat(second.disk.files()).usingRecursiveComparison().isEqualTo(files);

            second.config = second.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
            second.start();
            cluster.awaitReady();
        }
    }

    @Test
    void onlyRestoredHostServesBesideItsFormerMembers() throws Exception {
        try (var cluster = restored("a")) {
            startAll(cluster);
            var first = cluster.member("a");
            var flags = cluster.join("b").config.initialCluster();
            cluster.join("c");
            cluster.write("mistake");
            restore(first, snapshot);
            first.config =
                    SteppedEngine.Settings.DEFAULTS.withInitialCluster(flags).config("a", first.peerUrl);
            first.start();
            cluster.advanceTime(20_000);

            assertThat(first.fatalErrors).isEmpty();
            assertThat(first.isLeader()).isTrue();
            assertThat(first.get("mistake")).isNull();
            assertThat(first.node().report().getFaultsList()).anyMatch(fault -> fault.contains("split"));
        }
    }
}
