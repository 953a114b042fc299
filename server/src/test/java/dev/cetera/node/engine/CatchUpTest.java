package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.node.engine.Engine.Stage;
import dev.cetera.node.engine.InMemoryCluster.One;
import dev.cetera.node.spi.LogLimits;
import dev.cetera.raft.Message;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Catch-up from the WAL. A segment holds 20 kB, and a write has 1 kB.
class CatchUpTest {
    private static final long PLENTY = 10 << 20;

    private final InMemoryCluster cluster = new InMemoryCluster("a", "b", "c");
    private int writes;

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    /// Starts the cluster, and returns a follower.
    private One start(long walBytes) throws Exception {
        for (var one : cluster.all.values()) {
            one.logLimits = LogLimits.DEFAULTS
                    .withCatchUpEntries(5)
                    .withSnapshotBytes(15_000)
                    .withMemoryBytes(10_000)
                    .withUnappliedBytes(5_000)
                    .withAppendBytes(3_000)
                    .withWalBytes(walBytes);
            one.start();
        }
        cluster.untilLed();
        cluster.pass(1_000);
        return cluster.follower();
    }

    /// Writes, and then purges on every running member.
    private void write(int count) throws Exception {
        for (int i = 0; i < count; i++) {
            cluster.leader().put("key", "x".repeat(1_000));
            writes++;
            cluster.settle();
        }
        purge();
    }

    private void purge() throws Exception {
        cluster.pass(500);
        running().forEach(one -> one.engine().timers().purge());
        cluster.pass(200);
    }

    private List<One> running() {
        return cluster.all.values().stream().filter(one -> one.engine != null).toList();
    }

    private static List<Path> segments(One one) throws IOException {
        return one.disk.list(one.config.logDir()).stream()
                .filter(name -> name.endsWith(".wal"))
                .map(one.config.logDir()::resolve)
                .toList();
    }

    private static long entriesInMemory(One one) {
        return one.state().status().lastIndex() - one.state().firstIndexInMemory() + 1;
    }

    private void assertCatchesUp(One behind, int snapshots) throws Exception {
        cluster.heal();
        cluster.pass(5_000);
        assertThat(behind.versionOf("key")).isEqualTo(writes);
        assertThat(cluster.databasesDelivered).isEqualTo(snapshots);
    }

    /// Returns a follower that was stopped during 300 writes, with the cluster's other members still running.
    private One stoppedDuringWrites(long walBytes) throws Exception {
        var behind = start(walBytes);
        behind.stop();
        write(300);
        return behind;
    }

    private void restartRunning() throws Exception {
        for (var one : running()) {
            one.stop();
            one.start();
        }
        cluster.untilLed();
    }

    @Test
    void aMemberReturnsWithoutASnapshotAndTheSegmentsAreThenPurged() throws Exception {
        var behind = stoppedDuringWrites(PLENTY);
        assertThat(entriesInMemory(cluster.leader())).isLessThan(12);
        assertThat(segments(cluster.leader())).hasSizeGreaterThan(14);
        behind.start();
        assertCatchesUp(behind, 0);

        purge();
        assertThat(segments(cluster.leader())).hasSize(5);
        cluster.pass(61_000);
        purge();
        for (var one : running()) {
            assertThat(segments(one)).hasSize(5);
        }
    }

    @Test
    void aNewLeaderServesFromItsWal() throws Exception {
        var behind = start(PLENTY);
        cluster.pass(61_000);
        behind.stop();
        write(300);
        cluster.leader().stop();
        behind.start();
        assertCatchesUp(behind, 0);
    }

    @Test
    void aRestartedLeaderServesFromItsWal() throws Exception {
        var behind = stoppedDuringWrites(PLENTY);
        restartRunning();
        write(20);
        behind.start();
        assertCatchesUp(behind, 0);
    }

    @Test
    void entriesBeforeASnapshotOfUnknownOriginAreNotServed() throws Exception {
        var behind = start(PLENTY);
        write(30);
        behind.stop();
        var file = behind.config.memberDir().resolve("wal-history");
        var stale = cluster.leader().disk.bytes(file);
        write(300);
        // etcd takes snapshots without updating the file.
        running().forEach(one -> one.disk.put(file, stale));
        restartRunning();
        behind.start();
        assertCatchesUp(behind, 1);
    }

    @Test
    void beyondTheLimitTheOldestSegmentsArePurged() throws Exception {
        var behind = stoppedDuringWrites(70_000);
        assertThat(segments(cluster.leader())).hasSize(5 + 3);
        behind.start();
        assertCatchesUp(behind, 1);
    }

    @Test
    void retainedSegmentsArePurgedWhenDiskSpaceRunsLow() throws Exception {
        stoppedDuringWrites(PLENTY);
        var leader = cluster.leader();
        leader.disk.limitCapacity(100 << 20);
        cluster.pass(1_000);
        leader.engine().timers().commit();
        cluster.settle();
        assertThat(segments(leader)).hasSize(5);
    }

    @Test
    void aSmallCatchUpCountStillForcesASnapshot() throws Exception {
        var behind = stoppedDuringWrites(0);
        assertThat(segments(cluster.leader())).hasSize(5);
        behind.start();
        assertCatchesUp(behind, 1);
    }

    @Test
    void aCorruptSegmentLeadsToASnapshot() throws Exception {
        var behind = stoppedDuringWrites(PLENTY);
        cluster.leader().disk.flipBit(segments(cluster.leader()).get(3), 5_000, 0);
        behind.start();
        assertCatchesUp(behind, 1);
    }

    @Test
    void oneSnapshotSufficesHoweverLongItTakes() throws Exception {
        var behind = stoppedDuringWrites(PLENTY);
        cluster.leader().disk.flipBit(segments(cluster.leader()).getFirst(), 5_000, 0);
        cluster.databasesHeld = true;
        behind.start();
        cluster.pass(61_000);
        write(300);
        cluster.databasesHeld = false;
        assertCatchesUp(behind, 1);
    }

    @Test
    void fewAppendsFromTheWalAreInFlightAndLostOnesAreRepeated() throws Exception {
        var behind = stoppedDuringWrites(PLENTY);
        behind.start();
        var lost = new ArrayList<Long>();
        cluster.weather = messages -> {
            if (messages.getFirst() instanceof Message.Append append
                    && append.to() == behind.id()
                    && !append.entries().isEmpty()) {
                lost.add(append.prevIndex());
                return List.of();
            }
            return messages;
        };
        cluster.pass(1_000);
        assertThat(lost).hasSizeGreaterThan(4);
        assertThat(lost.stream().distinct()).hasSize(4);
        cluster.weather = messages -> messages;
        assertCatchesUp(behind, 0);
    }

    @Test
    void aReadIsDiscardedIfThePeerNeedsOtherEntriesByThen() throws Exception {
        var behind = stoppedDuringWrites(PLENTY);
        var leader = cluster.leader();
        behind.start();
        // The first append is lost, and the read for the second one hangs.
        cluster.weather = messages -> {
            if (messages.getFirst() instanceof Message.Append append
                    && !append.entries().isEmpty()) {
                leader.stuck.add(Stage.WAL_READ);
                return List.of();
            }
            return messages;
        };
        cluster.pass(500);
        leader.engine().receiver().unreachable(behind.id());
        cluster.pass(500);
        cluster.weather = messages -> {
            if (messages.getFirst() instanceof Message.Append append
                    && !append.entries().isEmpty()) {
                assertThat(append.entries().getFirst().index()).isEqualTo(append.prevIndex() + 1);
            }
            return messages;
        };
        leader.stuck.clear();
        assertCatchesUp(behind, 0);
    }

    @Test
    void aFollowerStoresEntriesWhileItCannotApplyThem() throws Exception {
        var busy = start(PLENTY);
        busy.stuck.add(Stage.APPLY);
        write(300);
        assertThat(busy.state().status().lastIndex())
                .isEqualTo(cluster.leader().state().status().lastIndex());
        assertThat(entriesInMemory(busy)).isLessThan(12);
        busy.stuck.clear();
        cluster.settle();
        assertThat(busy.versionOf("key"))
                .as("applied without waiting for a tick")
                .isEqualTo(300);
    }

    @Test
    void aFollowerStoresNoMoreThanTheLimit() throws Exception {
        var busy = start(100_000);
        busy.stuck.add(Stage.APPLY);
        write(150);
        assertThat(busy.engine().outstanding().unappliedBytes()).isBetween(100_000L, 115_000L);
        busy.stuck.clear();
        assertCatchesUp(busy, 0);
    }

    @Test
    void aStartLeavesUnappliedEntriesInTheWal() throws Exception {
        var busy = start(PLENTY);
        busy.stuck.add(Stage.APPLY);
        write(300);
        busy.kill();
        busy.start();
        cluster.settle();
        cluster.pass(200);
        assertThat(entriesInMemory(busy)).isLessThan(12);
        busy.stuck.clear();
        assertCatchesUp(busy, 0);
    }

    @Test
    void aMemberWithABacklogLetsAnotherCampaignFirst() throws Exception {
        var busy = start(PLENTY);
        busy.stuck.add(Stage.APPLY);
        write(100);
        long term = busy.state().status().term();
        cluster.cutOff(busy);
        cluster.pass(3_500);
        assertThat(busy.state().status().leader()).isNotZero();
        assertThat(busy.state().status().term()).isEqualTo(term);
        cluster.pass(2_000);
        assertThat(busy.state().status().leader()).isZero();
    }

    @Test
    void anUnreadableUnappliedEntryStopsTheMember() throws Exception {
        var busy = start(PLENTY);
        busy.stuck.add(Stage.APPLY);
        write(100);
        var segment = segments(busy).get(2);
        busy.disk.flipBit(segment, 5_000, 0);
        busy.stuck.clear();
        assertThatThrownBy(cluster::settle).isInstanceOf(IOException.class).hasMessageContaining(segment.toString());
    }
}
