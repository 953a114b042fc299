package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.node.engine.Engine.Stage;
import dev.cetera.node.engine.InMemoryCluster.TestMember;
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
    private static final long LARGE_WAL_BYTES = 10 << 20;

    private final InMemoryCluster cluster = new InMemoryCluster("a", "b", "c");
    private int writes;

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    /// Starts the cluster, and returns a follower.
    private TestMember start(long walBytes) throws Exception {
        for (var member : cluster.members.values()) {
            member.logLimits = LogLimits.DEFAULTS
                    .withCatchUpEntries(5)
                    .withSnapshotBytes(15_000)
                    .withMemoryBytes(10_000)
                    .withUnappliedBytes(5_000)
                    .withAppendBytes(3_000)
                    .withWalBytes(walBytes);
            member.start();
        }
        cluster.awaitReady();
        cluster.advanceTime(1_000);
        return cluster.follower();
    }

    /// Writes, and then purges on every running member.
    private void write(int count) throws Exception {
        for (int i = 0; i < count; i++) {
            cluster.leader().put("key", "x".repeat(1_000));
            writes++;
            cluster.runUntilIdle();
        }
        purge();
    }

    private void purge() throws Exception {
        cluster.advanceTime(500);
        runningMembers().forEach(member -> member.engine().timers().purge());
        cluster.advanceTime(200);
    }

    private List<TestMember> runningMembers() {
        return cluster.members.values().stream()
                .filter(member -> member.engine != null)
                .toList();
    }

    private static List<Path> segments(TestMember member) throws IOException {
        return member.disk.list(member.config.effectiveWalDir()).stream()
                .filter(name -> name.endsWith(".wal"))
                .map(member.config.effectiveWalDir()::resolve)
                .toList();
    }

    private static long entriesInMemory(TestMember member) {
        return member.state().status().lastIndex() - member.state().firstIndexInMemory() + 1;
    }

    private void assertCatchesUp(TestMember lagging, int expectedSnapshots) throws Exception {
        cluster.heal();
        cluster.advanceTime(5_000);
        assertThat(lagging.versionOf("key")).isEqualTo(writes);
        assertThat(cluster.snapshotsDelivered).isEqualTo(expectedSnapshots);
    }

    /// Returns a follower that was stopped during 300 writes, with the cluster's other members still running.
    private TestMember stoppedDuringWrites(long walBytes) throws Exception {
        var lagging = start(walBytes);
        lagging.stop();
        write(300);
        return lagging;
    }

    private void restartRunning() throws Exception {
        for (var member : runningMembers()) {
            member.stop();
            member.start();
        }
        cluster.awaitReady();
    }

    @Test
    void followerCatchesUpFromWalAndSegmentsAreThenPurged() throws Exception {
        var lagging = stoppedDuringWrites(LARGE_WAL_BYTES);
        assertThat(entriesInMemory(cluster.leader())).isLessThan(12);
        assertThat(segments(cluster.leader())).hasSizeGreaterThan(14);
        lagging.start();
        assertCatchesUp(lagging, 0);

        purge();
        assertThat(segments(cluster.leader())).hasSize(5);
        cluster.advanceTime(61_000);
        purge();
        for (var member : runningMembers()) {
            assertThat(segments(member)).hasSize(5);
        }
    }

    @Test
    void shortLogStaysWholeAndALongerOneIsEvictedBySize() throws Exception {
        for (var member : cluster.members.values()) {
            member.logLimits = LogLimits.DEFAULTS.withCatchUpEntries(50).withWalBytes(LARGE_WAL_BYTES);
            member.start();
        }
        cluster.awaitReady();
        var value = "x".repeat(100_000);
        for (int i = 0; i < 60; i++) {
            if (i == 30) {
                assertThat(runningMembers()).allMatch(member -> member.state().firstIndexInMemory() == 1);
            }
            cluster.leader().put("key", value);
            cluster.advanceTime(100);
        }
        assertThat(runningMembers()).allMatch(member -> entriesInMemory(member) <= 21);
    }

    @Test
    void newLeaderServesCatchUpFromItsWal() throws Exception {
        var lagging = start(LARGE_WAL_BYTES);
        cluster.advanceTime(61_000);
        lagging.stop();
        write(300);
        cluster.leader().stop();
        lagging.start();
        assertCatchesUp(lagging, 0);
    }

    @Test
    void restartedLeaderServesCatchUpFromItsWal() throws Exception {
        var lagging = stoppedDuringWrites(LARGE_WAL_BYTES);
        restartRunning();
        write(20);
        lagging.start();
        assertCatchesUp(lagging, 0);
    }

    @Test
    void entriesBeforeASnapshotOfUnknownOriginAreNotServed() throws Exception {
        var lagging = start(LARGE_WAL_BYTES);
        write(30);
        lagging.stop();
        var file = lagging.config.memberDir().resolve("wal-history");
        var stale = cluster.leader().disk.bytes(file);
        write(300);
        // etcd takes snapshots without updating the file.
        runningMembers().forEach(member -> member.disk.put(file, stale));
        restartRunning();
        lagging.start();
        assertCatchesUp(lagging, 1);
    }

    @Test
    void oldestSegmentsBeyondWalRetentionLimitArePurged() throws Exception {
        var lagging = stoppedDuringWrites(70_000);
        assertThat(segments(cluster.leader())).hasSize(5 + 3);
        lagging.start();
        assertCatchesUp(lagging, 1);
    }

    @Test
    void retainedSegmentsArePurgedWhenDiskSpaceRunsLow() throws Exception {
        stoppedDuringWrites(LARGE_WAL_BYTES);
        var leader = cluster.leader();
        leader.disk.limitCapacity(100 << 20);
        cluster.advanceTime(1_000);
        leader.engine().timers().commit();
        cluster.runUntilIdle();
        assertThat(segments(leader)).hasSize(5);
    }

    @Test
    void followerGetsSnapshotIfWalRetentionIsOff() throws Exception {
        var lagging = stoppedDuringWrites(0);
        assertThat(segments(cluster.leader())).hasSize(5);
        lagging.start();
        assertCatchesUp(lagging, 1);
    }

    @Test
    void aCorruptSegmentLeadsToASnapshot() throws Exception {
        var lagging = stoppedDuringWrites(LARGE_WAL_BYTES);
        cluster.leader().disk.flipBit(segments(cluster.leader()).get(3), 5_000, 0);
        lagging.start();
        assertCatchesUp(lagging, 1);
    }

    @Test
    void slowSnapshotTransferNeedsNoSecondSnapshot() throws Exception {
        var lagging = stoppedDuringWrites(LARGE_WAL_BYTES);
        cluster.leader().disk.flipBit(segments(cluster.leader()).getFirst(), 5_000, 0);
        cluster.snapshotsPaused = true;
        lagging.start();
        cluster.advanceTime(61_000);
        write(300);
        cluster.snapshotsPaused = false;
        assertCatchesUp(lagging, 1);
    }

    @Test
    void inFlightWalAppendsAreLimitedAndResentIfLost() throws Exception {
        var lagging = stoppedDuringWrites(LARGE_WAL_BYTES);
        lagging.start();
        var droppedIndexes = new ArrayList<Long>();
        cluster.messageFilter = messages -> {
            if (messages.getFirst() instanceof Message.Append append
                    && append.to() == lagging.id()
                    && !append.entries().isEmpty()) {
                droppedIndexes.add(append.prevIndex());
                return List.of();
            }
            return messages;
        };
        cluster.advanceTime(1_000);
        assertThat(droppedIndexes).hasSizeGreaterThan(4);
        assertThat(droppedIndexes.stream().distinct()).hasSize(4);
        cluster.messageFilter = messages -> messages;
        assertCatchesUp(lagging, 0);
    }

    @Test
    void walReadIsDiscardedIfPeersNextIndexChanged() throws Exception {
        var lagging = stoppedDuringWrites(LARGE_WAL_BYTES);
        var leader = cluster.leader();
        lagging.start();
        // The first append is lost, and the read for the second one hangs.
        cluster.messageFilter = messages -> {
            if (messages.getFirst() instanceof Message.Append append
                    && !append.entries().isEmpty()) {
                leader.stalledStages.add(Stage.WAL_READ);
                return List.of();
            }
            return messages;
        };
        cluster.advanceTime(500);
        leader.engine().receiver().unreachable(lagging.id());
        cluster.advanceTime(500);
        cluster.messageFilter = messages -> {
            if (messages.getFirst() instanceof Message.Append append
                    && !append.entries().isEmpty()) {
                assertThat(append.entries().getFirst().index()).isEqualTo(append.prevIndex() + 1);
            }
            return messages;
        };
        leader.stalledStages.clear();
        assertCatchesUp(lagging, 0);
    }

    @Test
    void aFollowerStoresEntriesWhileItCannotApplyThem() throws Exception {
        var stalled = start(LARGE_WAL_BYTES);
        stalled.stalledStages.add(Stage.APPLY);
        write(300);
        assertThat(stalled.state().status().lastIndex())
                .isEqualTo(cluster.leader().state().status().lastIndex());
        assertThat(entriesInMemory(stalled)).isLessThan(12);
        stalled.stalledStages.clear();
        cluster.runUntilIdle();
        assertThat(stalled.versionOf("key"))
                .as("applied without waiting for a tick")
                .isEqualTo(300);
    }

    @Test
    void followersUnappliedEntriesAreBoundedByWalLimit() throws Exception {
        var stalled = start(100_000);
        stalled.stalledStages.add(Stage.APPLY);
        write(150);
        assertThat(stalled.engine().inFlightCounts().unappliedBytes()).isBetween(100_000L, 115_000L);
        stalled.stalledStages.clear();
        assertCatchesUp(stalled, 0);
    }

    @Test
    void restartDoesNotLoadAllUnappliedEntriesIntoMemory() throws Exception {
        var stalled = start(LARGE_WAL_BYTES);
        stalled.stalledStages.add(Stage.APPLY);
        write(300);
        stalled.kill();
        stalled.start();
        cluster.runUntilIdle();
        cluster.advanceTime(200);
        assertThat(entriesInMemory(stalled)).isLessThan(12);
        stalled.stalledStages.clear();
        assertCatchesUp(stalled, 0);
    }

    @Test
    void memberWithApplyBacklogDelaysItsCampaign() throws Exception {
        var stalled = start(LARGE_WAL_BYTES);
        stalled.stalledStages.add(Stage.APPLY);
        write(100);
        long term = stalled.state().status().term();
        cluster.partition(stalled);
        cluster.advanceTime(3_500);
        assertThat(stalled.state().status().leader()).isNotZero();
        assertThat(stalled.state().status().term()).isEqualTo(term);
        cluster.advanceTime(2_000);
        assertThat(stalled.state().status().leader()).isZero();
    }

    @Test
    void anUnreadableUnappliedEntryStopsTheMember() throws Exception {
        var stalled = start(LARGE_WAL_BYTES);
        stalled.stalledStages.add(Stage.APPLY);
        write(100);
        var segment = segments(stalled).get(2);
        stalled.disk.flipBit(segment, 5_000, 0);
        stalled.stalledStages.clear();
        assertThatThrownBy(cluster::runUntilIdle)
                .isInstanceOf(IOException.class)
                .hasMessageContaining(segment.toString());
    }
}
