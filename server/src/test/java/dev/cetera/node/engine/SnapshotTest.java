package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.apply.StateMachine;
import dev.cetera.node.engine.InMemoryCluster.One;
import dev.cetera.node.spi.LogLimits;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class SnapshotTest {
    /// Three members, one of which has missed so much that the log no longer has it.
    private static InMemoryCluster oneFarBehind() throws Exception {
        var cluster = new InMemoryCluster("a", "b", "c");
        for (var one : cluster.all.values()) {
            one.config = SteppedEngine.Settings.DEFAULTS
                    .withSnapshotCount(20)
                    .withInitialCluster("a=http://a:2380,b=http://b:2380,c=http://c:2380")
                    .config(one.name, one.peerUrl);
            one.logLimits = LogLimits.DEFAULTS.withCatchUpEntries(10).withMemoryBytes(40_000);
            one.start();
        }
        cluster.untilLed();
        var behind = cluster.follower();
        cluster.leader().put("before", "1");
        cluster.pass(200);
        cluster.cutOff(behind);
        for (int i = 0; i < 60; i++) {
            cluster.leader().put("key" + i, "value" + i);
            cluster.settle();
        }
        return cluster;
    }

    private static One behind(InMemoryCluster cluster) {
        return cluster.all.values().stream()
                .min(java.util.Comparator.comparingLong(one -> one.state().appliedIndex()))
                .orElseThrow();
    }

    @Test
    void aMemberFarBehindIsSentASnapshotAndFollowsAgain() throws Exception {
        try (var cluster = oneFarBehind()) {
            var behind = behind(cluster);
            cluster.heal();
            cluster.pass(3_000);
            assertThat(cluster.databasesDelivered).isEqualTo(1);
            var leader = cluster.leader();
            assertThat(behind.state().appliedIndex()).isEqualTo(leader.state().appliedIndex());
            assertThat(behind.get("key59")).isEqualTo("value59");
            assertThat(behind.get("before")).isEqualTo("1");
            var put = behind.put("after", "2");
            cluster.pass(200);
            assertThat(put.values).hasSize(1);
            assertThat(behind.get("after")).isEqualTo("2");
            assertThat(behind.engine().machine().store().hashKv(0))
                    .isEqualTo(leader.engine().machine().store().hashKv(0));
            assertThat(behind.disk.list(SteppedEngine.SNAP)).noneMatch(name -> name.endsWith(".snap.db"));
        }
    }

    @Test
    void whatWasReplacedIsReplacedInAllItsParts() throws Exception {
        try (var cluster = oneFarBehind()) {
            var behind = behind(cluster);
            cluster.leader().propose(SteppedEngine.grant(77, 500));
            cluster.leader().propose(SteppedEngine.put("leased", "x", 77));
            cluster.leader()
                    .propose(InternalRaftRequest.newBuilder()
                            .setAlarm(AlarmRequest.newBuilder()
                                    .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                                    .setAlarm(AlarmType.CORRUPT)
                                    .setMemberID(5)));
            cluster.pass(200);
            assertThat(behind.engine().machine().alarms().list()).isEmpty();
            cluster.heal();
            cluster.pass(3_000);
            var machine = behind.engine().machine();
            var leaders = cluster.leader().engine().machine();
            assertThat(machine.alarms().list())
                    .hasSize(1)
                    .isEqualTo(leaders.alarms().list());
            assertThat(machine.leases().list()).containsExactly(77L);
            assertThat(machine.leases().timeToLiveWithKeys(77, 0).keys())
                    .containsExactly("leased".getBytes(StandardCharsets.UTF_8));
            assertThat(machine.members().now()).isEqualTo(leaders.members().now());
            assertThat(tree(machine)).isEqualTo(tree(leaders));
        }
    }

    /// Returns the v2 store without its statistics.
    private static String tree(StateMachine machine) {
        var json = new String(machine.saveLegacy(), StandardCharsets.UTF_8);
        return json.substring(0, json.indexOf("\"Stats\""));
    }

    @Test
    void watchersAreToldWhereTheStoreStandsNow() throws Exception {
        try (var cluster = oneFarBehind()) {
            var behind = behind(cluster);
            cluster.heal();
            cluster.pass(3_000);
            assertThat(behind.restartedAt)
                    .containsExactly(
                            cluster.leader().engine().machine().store().view().revision());
            cluster.leader().put("later", "1");
            cluster.pass(200);
            assertThat(behind.changed.getLast().revision())
                    .isEqualTo(behind.engine().machine().store().view().revision());
        }
    }

    @Test
    void aLinearizableReadThatWaitsForWhatTheSnapshotCoversIsAnswered() throws Exception {
        try (var cluster = oneFarBehind()) {
            var behind = behind(cluster);
            behind.stuck.add(Engine.Stage.APPLY);
            cluster.heal();
            cluster.pass(1_000);
            var read = behind.linearize();
            cluster.pass(1_000);
            assertThat(read.isOpen()).isTrue();
            behind.stuck.clear();
            cluster.pass(1_000);
            assertThat(read.values).hasSize(1);
            assertThat(behind.get("key59")).isEqualTo("value59");
        }
    }

    @Test
    void aSnapshotThatGetsLostIsSentAgain() throws Exception {
        try (var cluster = oneFarBehind()) {
            var behind = behind(cluster);
            cluster.databasesLost = 2;
            cluster.heal();
            cluster.pass(5_000);
            assertThat(cluster.databasesLost).isZero();
            assertThat(behind.get("key59")).isEqualTo("value59");
        }
    }

    /// Returns a cluster whose leader has applied a compaction that makes no progress.
    private static InMemoryCluster inTheMiddleOfACompaction() throws Exception {
        var cluster = oneFarBehind();
        cluster.leader().compactionsHeld = true;
        cluster.leader()
                .propose(InternalRaftRequest.newBuilder()
                        .setCompaction(CompactionRequest.newBuilder().setRevision(30)));
        cluster.settle();
        return cluster;
    }

    /// etcd 3.2 and 3.3 members would hang on such a backend.
    @Test
    void noDatabaseIsSentInTheMiddleOfACompaction() throws Exception {
        try (var cluster = inTheMiddleOfACompaction()) {
            var behind = behind(cluster);
            cluster.heal();
            cluster.pass(3_000);
            assertThat(cluster.databasesDelivered).isZero();
            cluster.leader().compactionsHeld = false;
            cluster.pass(3_000);
            assertThat(cluster.databasesDelivered).isEqualTo(1);
            assertThat(behind.get("key59")).isEqualTo("value59");
        }
    }

    @Test
    void aCompactionWithoutAnEndKeepsNobodyOut() throws Exception {
        try (var cluster = inTheMiddleOfACompaction()) {
            var behind = behind(cluster);
            cluster.heal();
            cluster.pass(33_000);
            assertThat(behind.get("key59")).isEqualTo("value59");
        }
    }

    @Test
    void theLogIsHeldBackWhileASnapshotIsUnderWay() throws Exception {
        try (var cluster = oneFarBehind()) {
            var behind = behind(cluster);
            cluster.databasesHeld = true;
            cluster.heal();
            cluster.pass(1_000);
            var leader = cluster.leader();
            long first = leader.state().firstIndex();
            many(cluster, 100);
            assertThat(leader.state().firstIndex()).as("one is under way").isEqualTo(first);
            cluster.databasesHeld = false;
            cluster.pass(1_000);
            assertThat(cluster.databasesDelivered).isEqualTo(1);
            cluster.cutOff(behind);
            first = leader.state().firstIndex();
            many(cluster, 100);
            assertThat(leader.state().firstIndex()).as("it has just arrived").isEqualTo(first);
            cluster.pass(31_000);
            many(cluster, 100);
            assertThat(leader.state().firstIndex()).isGreaterThan(first + 150);
        }
    }

    @Test
    void entriesBeyondTheMemoryLimitFollowASnapshotFromTheWal() throws Exception {
        try (var cluster = oneFarBehind()) {
            var behind = behind(cluster);
            cluster.databasesHeld = true;
            cluster.heal();
            cluster.pass(1_000);
            var leader = cluster.leader();
            long first = leader.state().firstIndex();
            for (int i = 0; i < 60; i++) {
                leader.put("big", "x".repeat(1_000));
                cluster.settle();
            }
            assertThat(leader.state().firstIndexInMemory()).isGreaterThan(first + 30);
            cluster.databasesHeld = false;
            cluster.pass(1_000);
            assertThat(behind.versionOf("big")).isEqualTo(60);
            assertThat(cluster.databasesDelivered).isEqualTo(1);
        }
    }

    @Test
    void largeEntriesBringASnapshotEarlierAndFewerOfThemStay() throws Exception {
        try (var cluster = new InMemoryCluster("a")) {
            var one = cluster.one("a");
            one.logLimits =
                    new LogLimits(1_000, 5_000, 20_000, 1_000_000, 1 << 20, 1 << 20, Long.MAX_VALUE, 1 << 20, 0);
            one.start();
            cluster.pass(1_000);
            long before = one.state().status().lastIndex();
            for (int i = 0; i < 50; i++) {
                one.put("big", "x".repeat(1_000));
                cluster.settle();
            }
            long last = one.state().status().lastIndex();
            assertThat(last - before).isEqualTo(50);
            assertThat(last - one.state().firstIndex()).isLessThan(30);
            assertThat(one.disk.list(SteppedEngine.SNAP))
                    .as("though 1000 entries may come between two")
                    .filteredOn(name -> name.endsWith(".snap"))
                    .hasSize(2);
        }
    }

    private static void many(InMemoryCluster cluster, int puts) throws Exception {
        for (int i = 0; i < puts; i++) {
            cluster.leader().put("many" + i, "value");
            cluster.settle();
        }
    }
}
