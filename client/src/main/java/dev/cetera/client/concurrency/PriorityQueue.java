package dev.cetera.client.concurrency;

import dev.cetera.api.Refusal;
import dev.cetera.client.Client;
import dev.cetera.client.Compare;
import dev.cetera.client.GetOption;
import dev.cetera.client.GetOption.SortTarget;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Op;
import dev.cetera.client.RefusedException;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import java.util.Optional;

/// A distributed priority queue. The lowest priority number is dequeued first, and values of equal priority in FIFO
/// order.
public final class PriorityQueue {
    private static final int MAX_PRIORITY = 65535;

    private final Client client;
    private final Key prefix;

    /// Creates a handle to the queue under the prefix `name/`.
    public PriorityQueue(Client client, String name) {
        this.client = client;
        this.prefix = Key.of(name).plus("/");
    }

    /// Adds a value.
    ///
    /// @param priority from 0, which is dequeued first, to 65535
    public void enqueue(Value value, int priority) {
        if (priority < 0 || priority > MAX_PRIORITY) {
            throw new IllegalArgumentException("priority must be between 0 and " + MAX_PRIORITY + ": " + priority);
        }
        var priorityPrefix = prefix.plus("%05d/".formatted(priority));
        while (true) {
            var lastItem = client.kv().get(KeyRange.prefix(priorityPrefix), GetOption.lastBy(SortTarget.KEY));
            long sequence = lastItem.first()
                    .map(kv -> Long.parseLong(
                                    kv.key().without(priorityPrefix.length()).string())
                            + 1)
                    .orElse(0L);
            var key = priorityPrefix.plus("%016d".formatted(sequence));
            if (insert(Op.put(key, value), priority)) {
                return;
            }
        }
    }

    /// Also puts the priority's marker, which is outside the queue's prefix, if the user may. Go's producers detect
    /// a concurrent item only by that key, and would overwrite it.
    private boolean insert(Op.Put item, int priority) {
        var ifMissing = Txn.when(Compare.missing(item.key()));
        var marker = Op.put(Key.of("__").plus(prefix).plus("%05d".formatted(priority)), Value.EMPTY);
        try {
            return client.kv().commit(ifMissing.then(marker, item)).succeeded();
        } catch (RefusedException e) {
            if (!e.is(Refusal.PERMISSION_DENIED)) {
                throw e;
            }
            return client.kv().commit(ifMissing.then(item)).succeeded();
        }
    }

    /// Removes and returns the first value, blocking until there is one.
    public Value dequeue() {
        return DistributedQueue.take(client, KeyRange.prefix(prefix), GetOption.firstBy(SortTarget.KEY));
    }

    /// Removes and returns the first value, or returns empty if the queue is empty.
    public Optional<Value> poll() {
        return DistributedQueue.poll(client, KeyRange.prefix(prefix), GetOption.firstBy(SortTarget.KEY))
                .value();
    }
}
