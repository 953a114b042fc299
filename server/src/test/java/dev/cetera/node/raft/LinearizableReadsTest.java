package dev.cetera.node.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.node.engine.SteppedEngine.Kept;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LinearizableReadsTest {
    private static final long SECOND = 1_000_000_000;

    private final List<Runnable> handedOn = new ArrayList<>();
    private final LinearizableReads reads = new LinearizableReads(handedOn::add, new Metrics(Metrics.Detail.BASIC));
    private final List<Long> asked = new ArrayList<>();
    private long lastId;

    private Kept<Long> arrive() {
        var reader = new Kept<Long>();
        boolean _ = reads.await(reader, 7 * SECOND);
        return reader;
    }

    private void ask(long nowNanos) {
        reads.ask(nowNanos, () -> ++lastId, asked::add);
    }

    private void runHandedOn() {
        handedOn.forEach(Runnable::run);
        handedOn.clear();
    }

    @Test
    void readersOfOneRoundShareAQuestionAndOneTask() {
        var readers = IntStream.range(0, 100).mapToObj(_ -> arrive()).toList();
        ask(0);
        reads.applied(5);
        reads.confirm(1, 5);
        assertThat(asked).containsExactly(1L);
        assertThat(handedOn).hasSize(1);
        assertThat(readers).allMatch(Kept::isOpen);
        runHandedOn();
        assertThat(readers).allSatisfy(reader -> assertThat(reader.values).containsExactly(5L));
    }

    @Test
    void aReaderGoesOnWhenItsIndexIsConfirmedAndApplied() {
        var reader = arrive();
        ask(0);
        reads.applied(4);
        reads.confirm(1, 5);
        runHandedOn();
        assertThat(reader.isOpen()).isTrue();
        reads.applied(6);
        runHandedOn();
        assertThat(reader.values).hasSize(1);
    }

    @Test
    void whoeverComesAfterTheQuestionWaitsForTheNextOne() {
        var first = arrive();
        ask(0);
        var second = arrive();
        reads.applied(5);
        reads.confirm(1, 5);
        runHandedOn();
        assertThat(first.values).hasSize(1);
        assertThat(second.isOpen()).isTrue();
        ask(0);
        reads.confirm(2, 5);
        runHandedOn();
        assertThat(second.values).hasSize(1);
    }

    @Test
    void aQuestionWithoutAnAnswerIsPutAgainAndAllItsNumbersCount() {
        for (long answered : List.of(1L, 2L, 3L)) {
            asked.clear();
            lastId = 0;
            var fresh = new LinearizableReads(Runnable::run, new Metrics(Metrics.Detail.BASIC));
            var reader = new Kept<Long>();
            boolean _ = fresh.await(reader, 7 * SECOND);
            for (int tick = 0; tick <= 10; tick++) {
                fresh.ask(tick * SECOND / 10, () -> ++lastId, asked::add);
            }
            assertThat(asked).containsExactly(1L, 2L, 3L);
            fresh.applied(9);
            fresh.confirm(answered, 9);
            assertThat(reader.values).containsExactly(9L);
            fresh.confirm(answered, 9);
            assertThat(reader.values).hasSize(1);
        }
    }

    @Test
    void anAnswerAlsoServesTheRoundsBefore() {
        var first = arrive();
        ask(0);
        var second = arrive();
        ask(0);
        var third = arrive();
        ask(0);
        reads.applied(7);
        reads.confirm(2, 7);
        runHandedOn();
        assertThat(first.values).hasSize(1);
        assertThat(second.values).hasSize(1);
        assertThat(third.isOpen()).isTrue();
    }

    @Test
    void moreRoundsThanMayBeUnderWayAreOneRoundMore() {
        for (int i = 0; i < 3 * LinearizableReads.MAX_ROUNDS; i++) {
            arrive();
            ask(0);
        }
        assertThat(asked).hasSize(LinearizableReads.MAX_ROUNDS);
        reads.confirm(1, 0);
        ask(0);
        assertThat(asked).hasSize(LinearizableReads.MAX_ROUNDS + 1);
        reads.confirm(lastId, 0);
        runHandedOn();
        ask(0);
        assertThat(asked).as("nobody waits any more").hasSize(LinearizableReads.MAX_ROUNDS + 1);
    }

    @Test
    void aNewLeaderIsAskedAtOnceForWhatItsPredecessorHasNotAnswered() {
        var early = arrive();
        ask(0);
        var late = arrive();
        reads.newLeader();
        ask(1);
        assertThat(asked).as("again, and for the one that came later").hasSize(3);
        reads.confirm(1, 0);
        runHandedOn();
        assertThat(early.values).as("by the answer of its predecessor").hasSize(1);
        assertThat(late.isOpen()).isTrue();
        reads.confirm(lastId, 0);
        runHandedOn();
        assertThat(early.values).hasSize(1);
        assertThat(late.values).hasSize(1);
    }

    @Test
    void whoeverWaitsTooLongIsToldSoWhereverItWaits() {
        var confirmed = arrive();
        ask(0);
        reads.confirm(1, 100);
        var asking = arrive();
        ask(0);
        var arrived = arrive();
        reads.expire(7 * SECOND - 1);
        assertThat(List.of(confirmed, asking, arrived)).allMatch(Kept::isOpen);
        reads.expire(7 * SECOND);
        assertThat(List.of(confirmed, asking, arrived))
                .allSatisfy(one -> assertThat(one.refusals).containsExactly(Refusal.TIMED_OUT));
        reads.applied(100);
        reads.confirm(2, 100);
        runHandedOn();
        assertThat(asking.values).isEmpty();
    }

    @Test
    void whoeverGoesOnOrIsRefusedIsCountedNoMore() {
        for (int i = 0; i < 3; i++) {
            arrive();
            ask(0);
        }
        arrive();
        assertThat(reads.waiting()).isEqualTo(4);
        reads.applied(5);
        reads.confirm(1, 5);
        reads.confirm(2, 6);
        assertThat(reads.waiting()).as("one waits for a thread").isEqualTo(4);
        runHandedOn();
        assertThat(reads.waiting())
                .as("one has gone on, one waits for an entry")
                .isEqualTo(3);
        reads.applied(6);
        runHandedOn();
        assertThat(reads.waiting()).as("one has asked, one has not").isEqualTo(2);
        reads.expire(7 * SECOND);
        assertThat(reads.waiting()).isZero();
        arrive();
        reads.close();
        assertThat(reads.waiting()).isZero();
    }

    @Test
    void whoeverGetsNoThreadIsRefusedAndCountedNoMore() {
        var closing = new LinearizableReads(
                _ -> {
                    throw new RejectedExecutionException();
                },
                new Metrics(Metrics.Detail.BASIC));
        var reader = new Kept<Long>();
        boolean _ = closing.await(reader, 7 * SECOND);
        closing.ask(0, () -> ++lastId, asked::add);
        closing.confirm(1, 0);
        assertThat(reader.refusals).containsExactly(Refusal.STOPPED);
        assertThat(closing.waiting()).isZero();
    }

    @Test
    void atTheEndAllAreRefused() {
        var waiting = arrive();
        ask(0);
        reads.close();
        assertThat(waiting.refusals).containsExactly(Refusal.STOPPED);
        assertThat(arrive().refusals).containsExactly(Refusal.STOPPED);
    }

    // In a cluster

    @Test
    void everyMemberReadsWhatWasAcknowledged() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var put = cluster.leader().put("key", "value");
            cluster.settle();
            assertThat(put.values).hasSize(1);
            for (var one : cluster.all.values()) {
                var read = one.linearize();
                assertThat(read.isOpen()).as("without a quorum nothing is read").isTrue();
                cluster.settle();
                assertThat(read.values).hasSize(1);
                assertThat(one.get("key")).isEqualTo("value");
            }
        }
    }

    @Test
    void aLeaderThatWasReplacedUnnoticedReadsNothing() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var old = cluster.leader();
            cluster.cutOff(old);
            old.paused = true;
            cluster.pass(3_000);
            var put = cluster.leader().put("key", "value");
            cluster.settle();
            assertThat(put.values).hasSize(1);
            long acknowledged = cluster.leader().state().appliedIndex();
            old.paused = false;
            assertThat(old.leads()).isTrue();
            var read = old.linearize();
            cluster.settle();
            assertThat(read.isOpen()).isTrue();

            cluster.heal();
            cluster.pass(1_000);
            assertThat(read.refusals).isEmpty();
            assertThat(read.values).as("by its successor").hasSize(1).allMatch(index -> index >= acknowledged);
            assertThat(old.get("key")).isEqualTo("value");
        }
    }

    @Test
    void aReadThatIsUnderWayWhileLeadershipIsHandedOnIsAnsweredByTheNextLeader() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var old = cluster.leader();
            var next = cluster.follower();
            cluster.weather = messages -> messages.stream()
                    .filter(message -> !(message instanceof dev.cetera.raft.Message.HeartbeatReply))
                    .toList();
            var read = old.linearize();
            cluster.settle();
            old.engine().consensus().transferLeader(next.id(), new Kept<>());
            cluster.settle();
            assertThat(next.leads()).isTrue();
            assertThat(read.isOpen()).isTrue();
            cluster.weather = messages -> messages;
            cluster.pass(100);
            assertThat(read.refusals).isEmpty();
            assertThat(read.values).hasSize(1);
        }
    }

    @Test
    void aReadWhoseMessagesGetLostIsAskedAgain() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var follower = cluster.follower();
            cluster.weather = messages -> messages.stream()
                    .filter(message -> !(message instanceof dev.cetera.raft.Message.ReadIndex))
                    .toList();
            var read = follower.linearize();
            cluster.pass(300);
            assertThat(read.isOpen()).isTrue();
            cluster.weather = messages -> messages;
            cluster.pass(600);
            assertThat(read.values).hasSize(1);
        }
    }

    @Test
    void aLoneLeaderStopsAnsweringByItselfWhenAnotherVoterIsAdded() throws Exception {
        try (var cluster = InMemoryCluster.started("a")) {
            var first = cluster.one("a");
            assertThat(first.linearize().values).hasSize(1);
            var added = new Kept<ConfChangeResult>();
            var other = dev.cetera.cluster.Member.of(77, List.of("http://b:2380"), "");
            first.engine().proposer().reconfigure(id -> dev.cetera.cluster.Members.add(id, other), added);
            cluster.settle();
            assertThat(added.values).hasSize(1);
            var read = first.linearize();
            cluster.settle();
            assertThat(read.values).as("the other one might lead").isEmpty();
        }
    }
}
