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
    private static final int SEQUENCE_DIGITS = 16;

    /// Ends a key that no Go producer writes. Go reads only the digits, and the key sorts before the next number.
    private static final String UNMARKED_SUFFIX = "+";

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
                                    kv.key().without(priorityPrefix.length()).string(), 0, SEQUENCE_DIGITS, 10)
                            + 1)
                    .orElse(0L);
            var key = priorityPrefix.plus("%016d".formatted(sequence));
            if (insert(key, value, priority)) {
                return;
            }
        }
    }

    /// Also puts the priority's marker, because Go's producers detect a concurrent item only by that key, and would
    /// overwrite it. The marker is outside the queue's prefix. If the user may not write it, the item gets a key
    /// that they cannot overwrite.
    private boolean insert(Key key, Value value, int priority) {
        var marker = Op.put(Key.of("__").plus(prefix).plus("%05d".formatted(priority)), Value.EMPTY);
        try {
            return client.kv()
                    .commit(Txn.when(Compare.missing(key)).then(marker, Op.put(key, value)))
                    .succeeded();
        } catch (RefusedException e) {
            if (!e.is(Refusal.PERMISSION_DENIED)) {
                throw e;
            }
            var unmarked = key.plus(UNMARKED_SUFFIX);
            return client.kv()
                    .commit(Txn.when(Compare.missing(unmarked)).then(Op.put(unmarked, value)))
                    .succeeded();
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
