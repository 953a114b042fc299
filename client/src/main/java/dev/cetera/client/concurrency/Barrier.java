package dev.cetera.client.concurrency;

import dev.cetera.client.Client;
import dev.cetera.client.Compare;
import dev.cetera.client.Key;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;

/// A distributed barrier that blocks all waiters until a client releases it. It is a key without a lease, so it
/// outlives the client that created it.
public final class Barrier {
    private final Client client;
    private final Key key;

    /// Creates a handle to the barrier whose key is `name`.
    public Barrier(Client client, String name) {
        this.client = client;
        this.key = Key.of(name);
    }

    /// Closes the barrier. Returns false if it was already closed.
    public boolean hold() {
        return client.kv()
                .commit(Txn.when(Compare.missing(key)).then(Op.put(key, Value.EMPTY)))
                .succeeded();
    }

    /// Opens the barrier, which releases all waiters.
    public void release() {
        client.kv().delete(key);
    }

    /// Blocks until the barrier is open, or has been released and held again.
    public void await() {
        var response = client.kv().get(key);
        var hold = response.first();
        while (hold.isPresent()) {
            long heldSince = hold.get().createRevision();
            new KeyWaits(client).awaitDeletion(hold.get(), response.header());
            response = client.kv().get(key);
            hold = response.first().filter(kv -> kv.createRevision() <= heldSince);
        }
    }
}
