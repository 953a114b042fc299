package dev.cetera.node.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LinearizableReadsTest {
    private static final long SECOND = 1_000_000_000;

    private final List<Runnable> queuedTasks = new ArrayList<>();
    private final LinearizableReads reads = new LinearizableReads(queuedTasks::add, new Metrics(Metrics.Detail.BASIC));
    private final List<Long> requestIds = new ArrayList<>();
    private long lastId;

    private RecordingCallback<Long> startRead() {
        var reader = new RecordingCallback<Long>();
        boolean _ = reads.await(reader, 7 * SECOND);
        return reader;
    }

    private void requestReadIndex(long nowNanos) {
        reads.requestReadIndex(nowNanos, () -> ++lastId, requestIds::add);
    }

    private void runQueuedTasks() {
        queuedTasks.forEach(Runnable::run);
        queuedTasks.clear();
    }

    @Test
    void readsOfOneRoundShareOneReadIndexAndOneTask() {
        var readers = IntStream.range(0, 100).mapToObj(_ -> startRead()).toList();
        requestReadIndex(0);
        reads.onApplied(5);
        reads.confirm(1, 5);
        assertThat(requestIds).containsExactly(1L);
        assertThat(queuedTasks).hasSize(1);
        assertThat(readers).allMatch(RecordingCallback::isPending);
        runQueuedTasks();
        assertThat(readers).allSatisfy(reader -> assertThat(reader.values).containsExactly(5L));
    }

    @Test
    void readCompletesOnceReadIndexIsConfirmedAndApplied() {
        var reader = startRead();
        requestReadIndex(0);
        reads.onApplied(4);
        reads.confirm(1, 5);
        runQueuedTasks();
        assertThat(reader.isPending()).isTrue();
        reads.onApplied(6);
        runQueuedTasks();
        assertThat(reader.values).hasSize(1);
    }

    @Test
    void readArrivingAfterReadIndexRequestWaitsForNextRound() {
        var first = startRead();
        requestReadIndex(0);
        var second = startRead();
        reads.onApplied(5);
        reads.confirm(1, 5);
        runQueuedTasks();
        assertThat(first.values).hasSize(1);
        assertThat(second.isPending()).isTrue();
        requestReadIndex(0);
        reads.confirm(2, 5);
        runQueuedTasks();
        assertThat(second.values).hasSize(1);
    }

    @Test
    void readIndexIsRetriedAndResponseToAnyAttemptCompletesIt() {
        for (long confirmedId : List.of(1L, 2L, 3L)) {
            requestIds.clear();
            lastId = 0;
            var tracker = new LinearizableReads(Runnable::run, new Metrics(Metrics.Detail.BASIC));
            var reader = new RecordingCallback<Long>();
            boolean _ = tracker.await(reader, 7 * SECOND);
            for (int tick = 0; tick <= 10; tick++) {
                tracker.requestReadIndex(tick * SECOND / 10, () -> ++lastId, requestIds::add);
            }
            assertThat(requestIds).containsExactly(1L, 2L, 3L);
            tracker.onApplied(9);
            tracker.confirm(confirmedId, 9);
            assertThat(reader.values).containsExactly(9L);
            tracker.confirm(confirmedId, 9);
            assertThat(reader.values).hasSize(1);
        }
    }

    @Test
    void readIndexResponseAlsoCompletesEarlierRounds() {
        var first = startRead();
        requestReadIndex(0);
        var second = startRead();
        requestReadIndex(0);
        var third = startRead();
        requestReadIndex(0);
        reads.onApplied(7);
        reads.confirm(2, 7);
        runQueuedTasks();
        assertThat(first.values).hasSize(1);
        assertThat(second.values).hasSize(1);
        assertThat(third.isPending()).isTrue();
    }

    @Test
    void readsBeyondMaxRoundsAreBatchedIntoOneRound() {
        for (int i = 0; i < 3 * LinearizableReads.MAX_ROUNDS; i++) {
            startRead();
            requestReadIndex(0);
        }
        assertThat(requestIds).hasSize(LinearizableReads.MAX_ROUNDS);
        reads.confirm(1, 0);
        requestReadIndex(0);
        assertThat(requestIds).hasSize(LinearizableReads.MAX_ROUNDS + 1);
        reads.confirm(lastId, 0);
        runQueuedTasks();
        requestReadIndex(0);
        assertThat(requestIds).as("nobody waits any more").hasSize(LinearizableReads.MAX_ROUNDS + 1);
    }

    @Test
    void leaderChangeRetriesPendingReadIndexImmediately() {
        var early = startRead();
        requestReadIndex(0);
        var late = startRead();
        reads.onLeaderChanged();
        requestReadIndex(1);
        assertThat(requestIds).as("again, and for the one that came later").hasSize(3);
        reads.confirm(1, 0);
        runQueuedTasks();
        assertThat(early.values).as("by the answer of its predecessor").hasSize(1);
        assertThat(late.isPending()).isTrue();
        reads.confirm(lastId, 0);
        runQueuedTasks();
        assertThat(early.values).hasSize(1);
        assertThat(late.values).hasSize(1);
    }

    @Test
    void readTimesOutInEveryWaitingStage() {
        var confirmed = startRead();
        requestReadIndex(0);
        reads.confirm(1, 100);
        var awaitingReadIndex = startRead();
        requestReadIndex(0);
        var unbatched = startRead();
        reads.expire(7 * SECOND - 1);
        assertThat(List.of(confirmed, awaitingReadIndex, unbatched)).allMatch(RecordingCallback::isPending);
        reads.expire(7 * SECOND);
        assertThat(List.of(confirmed, awaitingReadIndex, unbatched))
                .allSatisfy(read -> assertThat(read.refusals).containsExactly(Refusal.TIMED_OUT));
        reads.onApplied(100);
        reads.confirm(2, 100);
        runQueuedTasks();
        assertThat(awaitingReadIndex.values).isEmpty();
    }

    @Test
    void completedAndFailedReadsLeaveThePendingCount() {
        for (int i = 0; i < 3; i++) {
            startRead();
            requestReadIndex(0);
        }
        startRead();
        assertThat(reads.pendingReads()).isEqualTo(4);
        reads.onApplied(5);
        reads.confirm(1, 5);
        reads.confirm(2, 6);
        assertThat(reads.pendingReads()).as("one waits for a thread").isEqualTo(4);
        runQueuedTasks();
        assertThat(reads.pendingReads())
                .as("one has gone on, one waits for an entry")
                .isEqualTo(3);
        reads.onApplied(6);
        runQueuedTasks();
        assertThat(reads.pendingReads()).as("one has asked, one has not").isEqualTo(2);
        reads.expire(7 * SECOND);
        assertThat(reads.pendingReads()).isZero();
        startRead();
        reads.close();
        assertThat(reads.pendingReads()).isZero();
    }

    @Test
    void readRejectedByExecutorFailsAndLeavesThePendingCount() {
        var rejecting = new LinearizableReads(
                _ -> {
                    throw new RejectedExecutionException();
                },
                new Metrics(Metrics.Detail.BASIC));
        var reader = new RecordingCallback<Long>();
        boolean _ = rejecting.await(reader, 7 * SECOND);
        rejecting.requestReadIndex(0, () -> ++lastId, requestIds::add);
        rejecting.confirm(1, 0);
        assertThat(reader.refusals).containsExactly(Refusal.STOPPED);
        assertThat(rejecting.pendingReads()).isZero();
    }

    @Test
    void closeFailsPendingAndLaterReadsWithStopped() {
        var pendingRead = startRead();
        requestReadIndex(0);
        reads.close();
        assertThat(pendingRead.refusals).containsExactly(Refusal.STOPPED);
        assertThat(startRead().refusals).containsExactly(Refusal.STOPPED);
    }

    // In a cluster

    @Test
    void linearizableReadOnAnyMemberSeesAcknowledgedWrite() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var put = cluster.leader().put("key", "value");
            cluster.runUntilIdle();
            assertThat(put.values).hasSize(1);
            for (var member : cluster.members.values()) {
                var read = member.linearize();
                assertThat(read.isPending())
                        .as("without a quorum nothing is read")
                        .isTrue();
                cluster.runUntilIdle();
                assertThat(read.values).hasSize(1);
                assertThat(member.get("key")).isEqualTo("value");
            }
        }
    }

    @Test
    void deposedLeaderServesNoStaleRead() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var oldLeader = cluster.leader();
            cluster.partition(oldLeader);
            oldLeader.paused = true;
            cluster.advanceTime(3_000);
            var put = cluster.leader().put("key", "value");
            cluster.runUntilIdle();
            assertThat(put.values).hasSize(1);
            long acknowledgedIndex = cluster.leader().state().appliedIndex();
            oldLeader.paused = false;
            assertThat(oldLeader.isLeader()).isTrue();
            var read = oldLeader.linearize();
            cluster.runUntilIdle();
            assertThat(read.isPending()).isTrue();

            cluster.heal();
            cluster.advanceTime(1_000);
            assertThat(read.refusals).isEmpty();
            assertThat(read.values).as("by its successor").hasSize(1).allMatch(index -> index >= acknowledgedIndex);
            assertThat(oldLeader.get("key")).isEqualTo("value");
        }
    }

    @Test
    void readInFlightDuringLeaderTransferIsConfirmedByNewLeader() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var oldLeader = cluster.leader();
            var newLeader = cluster.follower();
            cluster.messageFilter = messages -> messages.stream()
                    .filter(message -> !(message instanceof dev.cetera.raft.Message.HeartbeatReply))
                    .toList();
            var read = oldLeader.linearize();
            cluster.runUntilIdle();
            oldLeader.engine().consensus().transferLeader(newLeader.id(), new RecordingCallback<>());
            cluster.runUntilIdle();
            assertThat(newLeader.isLeader()).isTrue();
            assertThat(read.isPending()).isTrue();
            cluster.messageFilter = messages -> messages;
            cluster.advanceTime(100);
            assertThat(read.refusals).isEmpty();
            assertThat(read.values).hasSize(1);
        }
    }

    @Test
    void lostReadIndexMessageIsRetried() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var follower = cluster.follower();
            cluster.messageFilter = messages -> messages.stream()
                    .filter(message -> !(message instanceof dev.cetera.raft.Message.ReadIndex))
                    .toList();
            var read = follower.linearize();
            cluster.advanceTime(300);
            assertThat(read.isPending()).isTrue();
            cluster.messageFilter = messages -> messages;
            cluster.advanceTime(600);
            assertThat(read.values).hasSize(1);
        }
    }

    @Test
    void soleLeaderNeedsReadIndexQuorumOnceVoterIsAdded() throws Exception {
        try (var cluster = InMemoryCluster.started("a")) {
            var first = cluster.member("a");
            assertThat(first.linearize().values).hasSize(1);
            var addition = new RecordingCallback<ConfChangeResult>();
            var newVoter = dev.cetera.cluster.Member.of(77, List.of("http://b:2380"), "");
            first.engine().proposer().reconfigure(id -> dev.cetera.cluster.Members.add(id, newVoter), addition);
            cluster.runUntilIdle();
            assertThat(addition.values).hasSize(1);
            var read = first.linearize();
            cluster.runUntilIdle();
            assertThat(read.values).as("the other one might lead").isEmpty();
        }
    }
}
