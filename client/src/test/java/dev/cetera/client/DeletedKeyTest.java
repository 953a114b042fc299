package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.concurrency.Election;
import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.ReadWriteMutex;
import dev.cetera.client.concurrency.Session;
import org.junit.jupiter.api.Test;

/// How the holders of a [Session] learn of a loss.
class DeletedKeyTest extends CoordinatorFixture {
    private final Session session = Session.open(client, LONG_TTL);

    @Test
    void aDeletionEndsOnlyItsOwnAcquisition() {
        var kept = new Mutex(session, "kept").lock();
        var held = new Mutex(session, "gone/m").lock();
        var reader = new ReadWriteMutex(session, "gone/rw").readLock();
        var leader = new Election("gone/e").campaign(session, Value.EMPTY);

        deleteAll("gone/");

        assertThat(held.lost()).succeedsWithin(TIMEOUT);
        assertThat(reader.lost()).succeedsWithin(TIMEOUT);
        assertThat(leader.lost()).succeedsWithin(TIMEOUT);
        assertThat(held.isAlive() || reader.isAlive() || leader.isAlive()).isFalse();
        assertThat(session.isAlive() && kept.isAlive()).isTrue();
    }

    @Test
    void anOwnReleaseIsNoLoss() {
        var released = new Election("first").campaign(session, Value.EMPTY);
        var deleted = new Election("second").campaign(session, Value.EMPTY);
        await("both watch", () -> store.watchCount() == 2);

        released.resign();
        delete(deleted.key());

        assertThat(deleted.lost()).succeedsWithin(TIMEOUT);
        assertThat(released.lost()).isNotDone();
    }

    @Test
    void aHolderGoesOnWatchingAfterACompaction() {
        var held = new Mutex(session, "m").lock();
        store.change();
        store.commit(Txn.of(Op.put("a", "1")));
        store.commit(Txn.of(Op.put("a", "2")));
        store.compact();
        await("the watch", () -> store.watchCount() == 1);
        assertThat(held.isAlive()).isTrue();

        delete(held.key());

        assertThat(held.lost()).succeedsWithin(TIMEOUT);
        assertThat(session.isAlive()).isTrue();
    }

    @Test
    void aDeletionThatIsCompactedIsNoticedToo() {
        var held = new Mutex(session, "m").lock();
        synchronized (store) {
            delete(held.key());
            store.commit(Txn.of(Op.put("a", "1")));
            store.compact();
        }
        assertThat(held.lost()).succeedsWithin(TIMEOUT);
    }

    @Test
    void theEndOfASessionIsReportedToItsHolders() {
        var held = new Mutex(session, "m").lock();
        session.close();
        assertThat(held.lost()).succeedsWithin(TIMEOUT);
    }

    @Test
    void anInterruptedThreadReleasesAndKeepsItsFlag() {
        var held = new Mutex(session, "m").lock();
        Thread.currentThread().interrupt();

        held.close();
        session.close();

        assertThat(Thread.interrupted()).isTrue();
        await("no lease stays", () -> store.leaseCount() == 0);
    }
}
