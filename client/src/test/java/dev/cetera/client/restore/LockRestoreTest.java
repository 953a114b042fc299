package dev.cetera.client.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.Client;
import dev.cetera.client.UnreliableStore;
import dev.cetera.client.UnreliableStore.Restore;
import dev.cetera.client.Value;
import dev.cetera.client.concurrency.Election;
import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.ReadWriteMutex;
import dev.cetera.client.concurrency.Session;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.time.Duration;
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
        assertThat(store.commit(second.guardedTxn()).succeeded()).isTrue();

        store.restore(backup, kind);
        assertThatThrownBy(() -> second.proclaim(Value.of("still"))).hasMessage("election: not leader");
        assertThat(store.commit(second.guardedTxn()).succeeded()).isFalse();
        store.servesRenewals = true;
        store.breakStreams();
        assertThat(session.lost()).succeedsWithin(Scenario.TIMEOUT);
    }

    @ParameterizedTest
    @EnumSource
    void readerWhoseWriterReturnsLosesItsSession(Restore kind) {
        var writer = new ReadWriteMutex(Session.open(client, TTL), "m").writeLock();
        var session = Session.open(scenario.clients.get(1), TTL);
        var reader = scenario.supply(new ReadWriteMutex(session, "m")::readLock);
        awaitWatches(1);
        var backup = store.backup();
        writer.unlock();
        assertThat(store.commit(reader.join().guardedTxn()).succeeded()).isTrue();
        store.restore(backup, kind);
        assertThat(session.lost()).succeedsWithin(Scenario.TIMEOUT);
    }

    @Test
    void sessionThatHasLostALockStopsRenewingItsOwnLease() {
        var session = Session.open(client, Scenario.TTL);
        var held = new Mutex(session, "m").lock();
        client.lease().revoke(store.content(held.key().string()).get(0).lease());
        Scenario.await("the lease expires", () -> !store.hasLease(session.leaseId()));
    }
}
