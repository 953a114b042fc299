package dev.cetera.client.concurrency;

import dev.cetera.client.Client;
import dev.cetera.client.Compare;
import dev.cetera.client.GetOption;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import dev.cetera.client.WatchOption;
import org.jspecify.annotations.Nullable;

/// A barrier that a fixed number of processes enter together and leave together. Single-use. Not thread-safe: use it
/// from one thread.
public final class DoubleBarrier {
    private final Session session;
    private final Key name;
    private final Key waitersPrefix;
    private final Key readyKey;
    private final int count;
    private @Nullable WaiterKey waiter;

    /// Creates one participant's handle to the barrier.
    ///
    /// @param count the number of participants required
    public DoubleBarrier(Session session, String name, int count) {
        this.session = session;
        this.name = Key.of(name);
        this.waitersPrefix = this.name.plus("/waiters/");
        this.readyKey = this.name.plus("/ready");
        this.count = count;
    }

    /// Blocks until all participants have entered. If the call fails, for example on an interrupt or the loss of the
    /// session, the caller has not entered and may retry.
    public void enter() {
        WaiterKey.await(
                session.waiterLeases().pendingRevocations()); // a key that is still being removed must not count
        var deadline = SessionDeadline.of(session);
        var noPredecessors = KeyRange.of(waitersPrefix);
        var ownKey = WaiterKey.create(deadline, waitersPrefix, noPredecessors, Value.EMPTY);
        try {
            awaitAll(deadline);
        } catch (RuntimeException e) {
            ownKey.leaveAsync();
            throw e;
        }
        waiter = ownKey;
    }

    private void awaitAll(SessionDeadline deadline) {
        Client client = session.client();
        var countResponse = client.kv().get(KeyRange.prefix(waitersPrefix), GetOption.DEFAULTS.withCountOnly());
        if (countResponse.count() >= count) {
            client.kv().commit(Txn.when(Compare.missing(readyKey)).then(Op.put(readyKey, Value.EMPTY)));
            return;
        }
        for (var response = client.kv().get(readyKey);
                response.kvs().isEmpty();
                response = client.kv().get(readyKey)) {
            KeyWaits.awaitChange(
                    deadline, KeyRange.of(readyKey), response.header().revision() + 1, WatchOption.Events.PUTS);
        }
    }

    /// Blocks until all participants have left. Returns immediately if the caller has not entered.
    public void leave() {
        var ownKey = waiter;
        if (ownKey == null) {
            return;
        }
        ownKey.leave();
        waiter = null;
        KeyWaits.awaitEmpty(session.client(), KeyRange.prefix(waitersPrefix));
        session.client().kv().delete(readyKey);
    }
}
