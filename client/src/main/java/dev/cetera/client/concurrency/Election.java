package dev.cetera.client.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.client.Client;
import dev.cetera.client.ClientException;
import dev.cetera.client.Compare;
import dev.cetera.client.EtcdException;
import dev.cetera.client.GetOption;
import dev.cetera.client.GetOption.SortTarget;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.KeyView;
import dev.cetera.client.Op;
import dev.cetera.client.PutOption;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A leader election. One candidate leads at a time: the one that has campaigned the longest.
public final class Election {
    private final Key prefix;

    /// Creates a handle to the election under the prefix `name/`.
    public Election(String name) {
        this.prefix = Key.of(name).plus("/");
    }

    /// Blocks until the caller is elected. Leadership lasts as long as the session and its key.
    ///
    /// @param proclamation the leader's value, which other clients can read
    public Leadership campaign(Session session, Value proclamation) {
        var deadline = SessionDeadline.of(session);
        var waiter = WaiterKey.create(deadline, WaiterQueue.exclusive(prefix), proclamation);
        waiter.acquire(deadline);
        return new Leadership(waiter);
    }

    /// Returns the current leader's key and proclaimed value, if there is a leader.
    public Optional<KeyValue> leader(Client client) {
        return client.kv()
                .get(KeyRange.prefix(prefix), GetOption.firstBy(SortTarget.CREATE_REVISION))
                .first();
    }

    /// Notifies `listener` of the current leader, and then of each new leader and proclamation, until the returned view
    /// is closed. Updates in quick succession may be skipped, but the latest is always delivered.
    public KeyView observe(Client client, Consumer<KeyValue> listener) {
        var view = client.view(KeyRange.prefix(prefix));
        var observer = new Observer(view, listener);
        view.onChange(changes -> observer.update());
        try {
            observer.update();
        } catch (Throwable e) {
            view.close(); // the caller never receives the view
            throw e;
        }
        return view;
    }

    /// Reports each change of the leader to a listener. Guarded by its lock.
    private static final class Observer {
        private final KeyView view;
        private final Consumer<KeyValue> listener;
        private final ReentrantLock lock = new ReentrantLock();

        @GuardedBy("lock")
        private @Nullable KeyValue lastLeader;

        Observer(KeyView view, Consumer<KeyValue> listener) {
            this.view = view;
            this.listener = listener;
        }

        private void update() {
            lock.lock();
            try {
                var leader = view.all().stream()
                        .min(Comparator.comparingLong(KeyValue::createRevision))
                        .orElse(null);
                boolean isNew = leader != null && !leader.equals(lastLeader);
                lastLeader = leader;
                if (isNew) {
                    listener.accept(leader);
                }
            } finally {
                lock.unlock();
            }
        }
    }

    /// A handle to leadership that was won, and may since have ended.
    public static final class Leadership implements AutoCloseable {
        private final WaiterKey waiter;
        /// The last known mod revision of the key.
        private volatile long modRevision;

        Leadership(WaiterKey waiter) {
            this.waiter = waiter;
            this.modRevision = waiter.createRevision();
            waiter.session().watches().watchNow(waiter);
        }

        /// Returns the leader's key.
        public Key key() {
            return waiter.key();
        }

        /// Returns a fencing token that is higher than that of every earlier leader.
        public long fencingToken() {
            return waiter.createRevision();
        }

        /// Returns a transaction condition that holds while the leader's key exists.
        public Compare isLeader() {
            return waiter.exists();
        }

        /// Starts a transaction that requires [#isLeader] and that no candidate is ahead, as
        /// [Mutex.Held#guardedTxn].
        public Txn guardedTxn() {
            return waiter.guardedTxn();
        }

        /// Returns whether the leadership is neither given up nor lost, according to the local clock.
        public boolean isAlive() {
            return waiter.isAlive();
        }

        /// Returns a future that completes with the cause if the leadership is lost, as [Mutex.Held#lost].
        public CompletableFuture<EtcdException> lost() {
            return waiter.lost();
        }

        /// Updates the leader's value that other clients read.
        ///
        /// @throws ClientException if this candidate is no longer the leader
        public void proclaim(Value proclamation) {
            var session = waiter.session();
            var key = waiter.key();
            var put = Op.put(key, proclamation, PutOption.DEFAULTS.withLease(waiter.leaseId()));
            var getOldest = Op.get(waiter.queueRead().keys(), GetOption.firstBy(SortTarget.CREATE_REVISION));
            while (true) {
                // An abandoned attempt may be applied at any later time. The comparison keeps it from overwriting a
                // newer value.
                var txn = Txn.when(isLeader(), Compare.modRevision(key).equalTo(modRevision))
                        .then(put, getOldest)
                        .otherwise(getOldest);
                var response = SessionDeadline.of(session).retry(timeout -> {
                    if (!waiter.isAlive()) { // nothing else ends the retries of a latch's former leader
                        throw new ClientException(ClientException.Reason.ELECTION_NOT_LEADER);
                    }
                    return session.client().kv().within(timeout).commit(txn);
                });
                var current = response.get(response.succeeded() ? 1 : 0)
                        .first()
                        .filter(waiter::isSameKey)
                        .orElseThrow(() -> new ClientException(ClientException.Reason.ELECTION_NOT_LEADER));
                modRevision = current.modRevision();
                if (current.value().equals(proclamation)) {
                    return; // written by this attempt, or by one whose response was lost
                }
            }
        }

        /// Gives up leadership, so that the next candidate is elected.
        public void resign() {
            waiter.leave();
        }

        void resignAsync() {
            var unused = waiter.leaveAsync();
        }

        Session.State state() {
            return waiter.state();
        }

        CompletableFuture<Boolean> stillHolds() {
            return waiter.stillHolds();
        }

        @Override
        public void close() {
            resign();
        }
    }
}
