package dev.cetera.client.concurrency;

import dev.cetera.client.Client;
import dev.cetera.client.Compare;
import dev.cetera.client.GetOption;
import dev.cetera.client.GetOption.SortTarget;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Op;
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
            if (client.kv()
                    .commit(Txn.when(Compare.missing(key)).then(Op.put(key, value)))
                    .succeeded()) {
                return;
            }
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
