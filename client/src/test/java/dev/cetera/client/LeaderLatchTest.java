package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.client.concurrency.Coordinator;
import dev.cetera.client.concurrency.Election;
import dev.cetera.client.concurrency.LeaderLatch;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// The leader that campaigns again.
class LeaderLatchTest extends CoordinatorFixture {
    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
    private volatile long token;

    private LeaderLatch.Listener recording(String name, Runnable onRevoked) {
        return new LeaderLatch.Listener() {
            @Override
            public void onElected(Election.Leadership leadership) {
                token = leadership.fencingToken();
                events.add(name + " elected");
            }

            @Override
            public void onRevoked() {
                onRevoked.run();
                events.add(name + " revoked");
            }
        };
    }

    private LeaderLatch latch(Coordinator owner, String name) {
        return owner.leader("e", Value.of(name), recording(name, () -> {}));
    }

    private void expect(String... expected) throws InterruptedException {
        for (var event : expected) {
            assertThat(events.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(event);
        }
    }

    @Test
    void aResignationQueuesAgainAndClosingLeaves() throws Exception {
        var first = latch(coordinator, "a");
        assertThat(first.await(TIMEOUT)).isTrue();
        var second = latch(coordinator, "b");
        awaitKeys("e/", 2);
        assertThat(second.await(Duration.ZERO)).isFalse();

        first.resign();
        assertThat(first.isLeader()).isFalse();
        expect("a elected", "a revoked", "b elected");
        assertThat(new Election("e").leader(client).orElseThrow().value()).isEqualTo(Value.of("b"));

        second.close();
        expect("b revoked", "a elected");
        assertThat(second.await(LONG_TTL)).isFalse();
        coordinator.close();
        assertThat(events).containsExactly("a revoked");
        assertThat(store.content("e/")).isEmpty();
    }

    @Test
    void aLeaderWhoseKeyIsDeletedIsRevokedAndCampaignsAgain() throws Exception {
        latch(coordinator, "a");
        expect("a elected");
        long first = token;

        deleteAll("e/");

        expect("a revoked", "a elected");
        assertThat(token).isGreaterThan(first);
    }

    @Test
    void aLeaderAtRiskIsRevokedButKeepsItsKeyAndItsToken() throws Exception {
        var latch = coordinator(Duration.ofSeconds(6))
                .leader("e", Value.EMPTY, recording("a", () -> store.servesRenewals = true));
        expect("a elected");
        long first = token;

        store.servesRenewals = false;

        expect("a revoked", "a elected");
        assertThat(token).isEqualTo(first);
        assertThat(latch.isLeader()).isTrue();
    }

    @Test
    void aLeaderIsRevokedBeforeItsLeaseEndsAndReturnsAfterTheOutage() throws Exception {
        var keysAtRevocation = new CompletableFuture<Integer>();
        coordinator(SHORT_TTL)
                .leader(
                        "e",
                        Value.EMPTY,
                        recording(
                                "a",
                                () -> keysAtRevocation.complete(
                                        store.content("e/").size())));
        expect("a elected");
        long first = token;

        store.servesRenewals = false;

        expect("a revoked", "a elected");
        assertThat(keysAtRevocation).isCompletedWithValue(1);
        assertThat(token).isGreaterThan(first);
    }

    @Test
    void isLeaderFollowsTheClockWhileTheListenerIsBusy() throws Exception {
        var release = new CompletableFuture<Boolean>();
        scope.closing(() -> release.complete(true));
        var latch = coordinator(SHORT_TTL).leader("e", Value.EMPTY, new LeaderLatch.Listener() {
            @Override
            public void onElected(Election.Leadership leadership) {
                release.join();
            }

            @Override
            public void onRevoked() {}
        });
        assertThat(latch.await(TIMEOUT)).isTrue();

        store.servesRenewals = false;

        await("it no longer leads", () -> !latch.isLeader());
        assertThat(store.content("e/")).hasSize(1);
    }

    @Test
    void aTaskIsInterruptedAndJoinedBeforeTheSuccessorLeads() throws Exception {
        var first = coordinator.leader("e", Value.EMPTY, LeaderLatch.Listener.running(leadership -> {
            events.add("task runs");
            try {
                Thread.sleep(Long.MAX_VALUE);
            } finally {
                Thread.sleep(200);
                events.add("task ends " + store.commit(leadership.guardedTxn()).succeeded());
            }
        }));
        expect("task runs");
        latch(coordinator, "b");
        awaitKeys("e/", 2);

        first.close();

        assertThat(events).first().isEqualTo("task ends true");
        expect("task ends true", "b elected");
    }

    @Test
    void aTaskThatReturnsOrThrowsResignsAndRunsAgain() throws Exception {
        var tokens = new LinkedBlockingQueue<Long>();
        coordinator.leader("e", Value.EMPTY, LeaderLatch.Listener.running(leadership -> {
            tokens.add(leadership.fencingToken());
            if (tokens.size() == 2) {
                throw new IllegalStateException("thrown by the test");
            }
        }));
        await("three terms", () -> tokens.size() >= 3);
        coordinator.close();
        assertThat(List.copyOf(tokens)).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void aTaskThatThrowsRunsAtMostOnceASecond() throws Exception {
        var starts = new LinkedBlockingQueue<Long>();
        coordinator.leader("e", Value.EMPTY, LeaderLatch.Listener.running(leadership -> {
            starts.add(System.nanoTime());
            throw new IllegalStateException("thrown by the test");
        }));
        await("two terms", () -> starts.size() >= 2);
        long first = starts.remove();
        assertThat(Duration.ofNanos(starts.remove() - first)).isGreaterThanOrEqualTo(Duration.ofSeconds(1));
    }

    @Test
    void aListenerThatFailsGivesUpTheLeadership() throws Exception {
        var failing = new CompletableFuture<Boolean>();
        coordinator.leader("e", Value.EMPTY, new LeaderLatch.Listener() {
            @Override
            public void onElected(Election.Leadership leadership) {
                failing.join();
                throw new IllegalStateException("thrown by the test");
            }

            @Override
            public void onRevoked() {
                events.add("a revoked");
            }
        });
        awaitKeys("e/", 1);
        latch(coordinator, "b");
        awaitKeys("e/", 2);

        failing.complete(true);

        expect("a revoked", "b elected");
    }

    @Test
    void aTaskMayCloseItsOwnLatch() {
        var latch = new CompletableFuture<LeaderLatch>();
        latch.complete(coordinator.leader("e", Value.EMPTY, LeaderLatch.Listener.running(leadership -> {
            latch.join().close();
            events.add("closed");
        })));

        await("it has left", () -> !events.isEmpty() && store.content("e/").isEmpty());
        assertThat(events).containsExactly("closed");
    }

    @Test
    void anAlarmIsOutlastedButAMissingPermissionEndsTheLatch() throws Exception {
        store.refusal = Refusal.NO_SPACE;
        var latch = latch(coordinator, "a");
        await("a second attempt", () -> calls.size() > 1);
        store.refusal = null;
        expect("a elected");

        store.refusal = Refusal.PERMISSION_DENIED;
        latch.resign();

        assertThat(latch.ended().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .hasMessage(Refusal.PERMISSION_DENIED.text());
        assertThat(latch.await(LONG_TTL)).isFalse();
    }

    @Test
    void closingTheClientRevokesAndEndsTheLatch() throws Exception {
        var latch = latch(coordinator, "a");
        expect("a elected");

        client.close();

        expect("a revoked");
        assertThat(latch.ended()).succeedsWithin(TIMEOUT).isInstanceOf(ClosedException.class);
    }

    @Test
    void aThousandCandidatesHoldNoThread() {
        var latches = IntStream.range(0, 1000)
                .mapToObj(i -> coordinator.leader("e" + i / 10, Value.EMPTY))
                .toList();

        await("each watches", () -> store.watchCount() == latches.size());

        assertThat(latches).filteredOn(LeaderLatch::isLeader).hasSize(100);
        await(
                "no thread runs a recipe",
                () -> Thread.getAllStackTraces().values().stream()
                                .filter(frames -> List.of(frames).toString().contains("client.concurrency."))
                                .count()
                        < 100);
    }
}
