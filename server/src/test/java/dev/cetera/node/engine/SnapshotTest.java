package dev.cetera.node.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.apply.StateMachine;
import dev.cetera.node.engine.InMemoryCluster.TestMember;
import dev.cetera.node.spi.LogLimits;
import org.junit.jupiter.api.Test;

class SnapshotTest {
    /// Three members, one of which has missed so much that the log no longer has it.
    private static InMemoryCluster clusterWithLaggingFollower() throws Exception {
        return clusterWithLaggingFollower("3.3");
    }

    private static InMemoryCluster clusterWithLaggingFollower(String release) throws Exception {
        var cluster = new InMemoryCluster("a", "b", "c");
        cluster.release = release + ".0";
        for (var member : cluster.members.values()) {
            member.config = SteppedEngine.Settings.DEFAULTS
                    .withSnapshotCount(20)
                    .withInitialCluster("a=http://a:2380,b=http://b:2380,c=http://c:2380")
                    .config(member.name, member.peerUrl);
            member.logLimits = LogLimits.DEFAULTS.withCatchUpEntries(10).withMemoryBytes(40_000);
            member.configure("initial-cluster-release", release);
            member.start();
        }
        cluster.awaitReady();
        var lagging = cluster.follower();
        cluster.leader().put("before", "1");
        cluster.advanceTime(200);
        cluster.partition(lagging);
        for (int i = 0; i < 60; i++) {
            cluster.leader().put("key" + i, "value" + i);
            cluster.runUntilIdle();
        }
        return cluster;
    }

    private static TestMember laggingMember(InMemoryCluster cluster) {
        return cluster.members.values().stream()
                .min(java.util.Comparator.comparingLong(member -> member.state().appliedIndex()))
                .orElseThrow();
    }

    @Test
    void laggingFollowerGetsSnapshotAndResumesReplication() throws Exception {
        try (var cluster = clusterWithLaggingFollower()) {
            var lagging = laggingMember(cluster);
            cluster.heal();
            cluster.advanceTime(3_000);
            assertThat(cluster.snapshotsDelivered).isEqualTo(1);
            var leader = cluster.leader();
            assertThat(lagging.state().appliedIndex()).isEqualTo(leader.state().appliedIndex());
            assertThat(lagging.get("key59")).isEqualTo("value59");
            assertThat(lagging.get("before")).isEqualTo("1");
            var put = lagging.put("after", "2");
            cluster.advanceTime(200);
            assertThat(put.values).hasSize(1);
            assertThat(lagging.get("after")).isEqualTo("2");
            assertThat(lagging.engine().machine().store().hashKv(0))
                    .isEqualTo(leader.engine().machine().store().hashKv(0));
            assertThat(lagging.disk.list(SteppedEngine.SNAP_DIR)).noneMatch(name -> name.endsWith(".snap.db"));
        }
    }

    @Test
    void snapshotReplacesAlarmsLeasesMembersAndV2Store() throws Exception {
        try (var cluster = clusterWithLaggingFollower()) {
            var lagging = laggingMember(cluster);
            cluster.leader().propose(SteppedEngine.grant(77, 500));
            cluster.leader().propose(SteppedEngine.put("leased", "x", 77));
            cluster.leader()
                    .propose(InternalRaftRequest.newBuilder()
                            .setAlarm(AlarmRequest.newBuilder()
                                    .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                                    .setAlarm(AlarmType.CORRUPT)
                                    .setMemberID(5)));
            cluster.advanceTime(200);
            assertThat(lagging.engine().machine().alarms().list()).isEmpty();
            cluster.heal();
            cluster.advanceTime(3_000);
            var machine = lagging.engine().machine();
            var leaderMachine = cluster.leader().engine().machine();
            assertThat(machine.alarms().list())
                    .hasSize(1)
                    .isEqualTo(leaderMachine.alarms().list());
            assertThat(machine.lessor().list()).containsExactly(77L);
            assertThat(machine.lessor().timeToLiveWithKeys(77, 0).keys()).containsExactly("leased".getBytes(UTF_8));
            assertThat(machine.members().current())
                    .isEqualTo(leaderMachine.members().current());
            assertThat(v2StoreJson(machine)).isEqualTo(v2StoreJson(leaderMachine));
        }
    }

    /// Returns the v2 store without its statistics.
    private static String v2StoreJson(StateMachine machine) {
        var json = new String(machine.saveV2Store(), UTF_8);
        return json.substring(0, json.indexOf("\"Stats\""));
    }

    @Test
    void watchersAreRestartedAtSnapshotRevision() throws Exception {
        try (var cluster = clusterWithLaggingFollower()) {
            var lagging = laggingMember(cluster);
            cluster.heal();
            cluster.advanceTime(3_000);
            assertThat(lagging.restartRevisions)
                    .containsExactly(
                            cluster.leader().engine().machine().store().view().revision());
            cluster.leader().put("later", "1");
            cluster.advanceTime(200);
            assertThat(lagging.appliedChanges.getLast().revision())
                    .isEqualTo(lagging.engine().machine().store().view().revision());
        }
    }

    @Test
    void pendingLinearizableReadCompletesAfterSnapshotInstall() throws Exception {
        try (var cluster = clusterWithLaggingFollower()) {
            var lagging = laggingMember(cluster);
            lagging.stalledStages.add(Engine.Stage.APPLY);
            cluster.heal();
            cluster.advanceTime(1_000);
            var read = lagging.linearize();
            cluster.advanceTime(1_000);
            assertThat(read.isPending()).isTrue();
            lagging.stalledStages.clear();
            cluster.advanceTime(1_000);
            assertThat(read.values).hasSize(1);
            assertThat(lagging.get("key59")).isEqualTo("value59");
        }
    }

    @Test
    void aSnapshotThatGetsLostIsSentAgain() throws Exception {
        try (var cluster = clusterWithLaggingFollower()) {
            var lagging = laggingMember(cluster);
            cluster.snapshotsToDrop = 2;
            cluster.heal();
            cluster.advanceTime(5_000);
            assertThat(cluster.snapshotsToDrop).isZero();
            assertThat(lagging.get("key59")).isEqualTo("value59");
        }
    }

    /// Returns a cluster whose leader has applied a compaction that makes no progress.
    private static InMemoryCluster clusterWithPausedCompaction(String release) throws Exception {
        var cluster = clusterWithLaggingFollower(release);
        cluster.leader().compactionsPaused = true;
        cluster.leader()
                .propose(InternalRaftRequest.newBuilder()
                        .setCompaction(CompactionRequest.newBuilder().setRevision(30)));
        cluster.runUntilIdle();
        return cluster;
    }

    /// etcd 3.2 and 3.3 members would hang on such a backend.
    @Test
    void snapshotIsNotSentDuringCompaction() throws Exception {
        try (var cluster = clusterWithPausedCompaction("3.3")) {
            var lagging = laggingMember(cluster);
            cluster.heal();
            cluster.advanceTime(3_000);
            assertThat(cluster.snapshotsDelivered).isZero();
            cluster.leader().compactionsPaused = false;
            cluster.advanceTime(3_000);
            assertThat(cluster.snapshotsDelivered).isEqualTo(1);
            assertThat(lagging.get("key59")).isEqualTo("value59");
        }
    }

    @Test
    void compactionDelaysNoSnapshotFromRelease34() throws Exception {
        try (var cluster = clusterWithPausedCompaction("3.4")) {
            var lagging = laggingMember(cluster);
            cluster.heal();
            cluster.advanceTime(3_000);
            assertThat(cluster.snapshotsDelivered).isEqualTo(1);
            assertThat(lagging.get("key59")).isEqualTo("value59");
        }
    }

    @Test
    void stalledCompactionDelaysSnapshotOnlyForBoundedTime() throws Exception {
        try (var cluster = clusterWithPausedCompaction("3.3")) {
            var lagging = laggingMember(cluster);
            cluster.heal();
            cluster.advanceTime(33_000);
            assertThat(lagging.get("key59")).isEqualTo("value59");
        }
    }

    @Test
    void raftLogIsNotCompactedWhileSnapshotIsInFlight() throws Exception {
        try (var cluster = clusterWithLaggingFollower()) {
            var lagging = laggingMember(cluster);
            cluster.snapshotsPaused = true;
            cluster.heal();
            cluster.advanceTime(1_000);
            var leader = cluster.leader();
            long firstIndex = leader.state().firstIndex();
            putKeys(cluster, 100);
            assertThat(leader.state().firstIndex()).as("one is under way").isEqualTo(firstIndex);
            cluster.snapshotsPaused = false;
            cluster.advanceTime(1_000);
            assertThat(cluster.snapshotsDelivered).isEqualTo(1);
            cluster.partition(lagging);
            firstIndex = leader.state().firstIndex();
            putKeys(cluster, 100);
            assertThat(leader.state().firstIndex()).as("it has just arrived").isEqualTo(firstIndex);
            cluster.advanceTime(31_000);
            putKeys(cluster, 100);
            assertThat(leader.state().firstIndex()).isGreaterThan(firstIndex + 150);
        }
    }

    @Test
    void entriesEvictedDuringSnapshotTransferAreServedFromWal() throws Exception {
        try (var cluster = clusterWithLaggingFollower()) {
            var lagging = laggingMember(cluster);
            cluster.snapshotsPaused = true;
            cluster.heal();
            cluster.advanceTime(1_000);
            var leader = cluster.leader();
            long firstIndex = leader.state().firstIndex();
            for (int i = 0; i < 60; i++) {
                leader.put("big", "x".repeat(1_000));
                cluster.runUntilIdle();
            }
            assertThat(leader.state().firstIndexInMemory()).isGreaterThan(firstIndex + 30);
            cluster.snapshotsPaused = false;
            cluster.advanceTime(1_000);
            assertThat(lagging.versionOf("big")).isEqualTo(60);
            assertThat(cluster.snapshotsDelivered).isEqualTo(1);
        }
    }

    @Test
    void largeEntriesTriggerSnapshotAndLogCompactionBySize() throws Exception {
        try (var cluster = new InMemoryCluster("a")) {
            var member = cluster.member("a");
            member.logLimits =
                    new LogLimits(1_000, 5_000, 20_000, 1_000_000, 1 << 20, 1 << 20, Long.MAX_VALUE, 1 << 20, 0);
            member.start();
            cluster.advanceTime(1_000);
            long indexBefore = member.state().status().lastIndex();
            for (int i = 0; i < 50; i++) {
                member.put("big", "x".repeat(1_000));
                cluster.runUntilIdle();
            }
            long lastIndex = member.state().status().lastIndex();
            assertThat(lastIndex - indexBefore).isEqualTo(50);
            assertThat(lastIndex - member.state().firstIndex()).isLessThan(30);
            assertThat(member.disk.list(SteppedEngine.SNAP_DIR))
                    .as("though 1000 entries may come between two")
                    .filteredOn(name -> name.endsWith(".snap"))
                    .hasSize(2);
        }
    }

    private static void putKeys(InMemoryCluster cluster, int count) throws Exception {
        for (int i = 0; i < count; i++) {
            cluster.leader().put("many" + i, "value");
            cluster.runUntilIdle();
        }
    }
}
