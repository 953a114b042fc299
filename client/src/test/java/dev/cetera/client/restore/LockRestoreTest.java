package dev.cetera.client.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.Client;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import dev.cetera.client.UnreliableStore;
import dev.cetera.client.UnreliableStore.Restore;
import dev.cetera.client.Value;
import dev.cetera.client.concurrency.Election;
import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.Session;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Locks, elections and sessions with a restore at a chosen moment.
class LockRestoreTest {
    /// No renewal is due during a test.
    private static final Duration TTL = Duration.ofHours(1);

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final Scenario scenario = scope.closing(new Scenario(1));
    private final UnreliableStore store = scenario.store;
    private final Client client = scenario.clients.get(0);

    LockRestoreTest() throws IOException {}

    private void awaitWatches(int count) {
        Scenario.await("the successor waits", () -> store.watchCount() == count);
    }

    @ParameterizedTest
    @EnumSource
    void releasedKeyThatReturnsIsNotAdopted(Restore kind) {
        store.servesRenewals = false;
        var mutex = new Mutex(Session.open(client, TTL), "m");
        var held = mutex.lock();
        var backup = store.backup();
        held.unlock();
        store.restore(backup, kind);
        assertThat(mutex.tryLock()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void leaderWhosePredecessorReturnsCannotWriteAndLosesItsSession(Restore kind) {
        store.servesRenewals = false;
        var election = new Election("e");
        var first = election.campaign(Session.open(client, TTL), Value.of("first"));
        var session = Session.open(scenario.clients.get(1), TTL);
        var campaign = scenario.supply(() -> election.campaign(session, Value.of("second")));
        awaitWatches(1);
        var backup = store.backup();
        first.resign();
        var second = campaign.join();
        second.proclaim(Value.of("elected"));
        assertThat(store.commit(Txn.when(second.isLeader())).succeeded()).isTrue();

        store.restore(backup, kind);
        assertThatThrownBy(() -> second.proclaim(Value.of("still"))).hasMessage("election: not leader");
        assertThat(store.commit(Txn.when(second.isLeader())).succeeded()).isFalse();
        store.servesRenewals = true;
        store.breakStreams();
        assertThat(session.lost()).succeedsWithin(Scenario.TIMEOUT);
    }

    @Test
    void waiterKeepsItsPlaceWhileItsClaimLacksSpace() {
        var held = new Mutex(Session.open(client, TTL), "m").lock();
        var next = scenario.supply(() -> new Mutex(Session.open(scenario.clients.get(1), TTL), "m").lock());
        awaitWatches(1);
        store.transactionsToRefuse.set(1);
        held.unlock();
        assertThat(next).succeedsWithin(Scenario.TIMEOUT);
        assertThat(store.transactionsToRefuse).hasValue(0);
    }

    @Test
    void waiterWaitsAgainIfItsPredecessorReturnsBeforeTheClaim() {
        var afterRead = new ConcurrentLinkedQueue<Runnable>();
        var observed = scope.closing(Client.builder()
                .endpoints(store.endpoint())
                .observer((method, endpoint, outcome, elapsed, attempts) -> {
                    if (method.endsWith("/Range")) {
                        Optional.ofNullable(afterRead.poll()).ifPresent(Runnable::run);
                    }
                })
                .connect());
        var first = new Mutex(Session.open(client, TTL), "m").lock();
        var waiting = scenario.supply(new Mutex(Session.open(observed, TTL), "m")::lock);
        awaitWatches(1);
        var backup = store.backup();
        var restored = new AtomicBoolean();
        afterRead.add(() -> {
            store.restore(backup, Restore.BUMPED);
            restored.set(true);
        });
        first.unlock();
        Scenario.await("the waiter goes on", () -> restored.get() && (store.watchCount() > 0 || waiting.isDone()));
        assertThat(waiting).isNotDone();

        var withFailedClaim = store.backup();
        store.commit(Txn.of(Op.delete(first.key())));
        var guard = waiting.join().isHeld();
        assertThat(store.commit(Txn.when(guard)).succeeded()).isTrue();
        store.restore(withFailedClaim, Restore.BUMPED);
        assertThat(store.commit(Txn.when(guard)).succeeded()).isFalse();
    }

    @Test
    void observerDoesNotReportAClaim() throws Exception {
        var values = new LinkedBlockingQueue<String>();
        new Election("e").observe(client, leader -> values.add(leader.value().string()));
        for (var value : List.of("one", "one", "two")) {
            store.commit(Txn.of(Op.put("e/1", value)));
        }
        assertThat(List.of(values.take(), values.take())).containsExactly("one", "two");
    }

    @Test
    void sessionThatHasLostALockStopsRenewingItsOwnLease() {
        var session = Session.open(client, Scenario.TTL);
        var held = new Mutex(session, "m").lock();
        client.lease().revoke(store.content(held.key().string()).get(0).lease());
        Scenario.await("the lease expires", () -> !store.hasLease(session.leaseId()));
    }
}
