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
import java.util.UUID;

/// A distributed FIFO queue that delivers each value to one consumer. If the response to a dequeue is lost
/// ([dev.cetera.client.EtcdException.Fate#UNKNOWN]), the value may have been removed without reaching any consumer.
public final class DistributedQueue {
    private final Client client;
    private final Key prefix;

    /// Creates a handle to the queue under the prefix `name/`.
    public DistributedQueue(Client client, String name) {
        this.client = client;
        this.prefix = Key.of(name).plus("/");
    }

    /// Appends a value to the queue.
    public void enqueue(Value value) {
        var key = prefix.plus(UUID.randomUUID().toString());
        client.kv().commit(Txn.when(Compare.missing(key)).then(Op.put(key, value)));
    }

    /// Removes and returns the oldest value, blocking until there is one.
    public Value dequeue() {
        return take(client, KeyRange.prefix(prefix), GetOption.firstBy(SortTarget.CREATE_REVISION));
    }

    /// Removes and returns the oldest value, or returns empty if the queue is empty.
    public Optional<Value> poll() {
        return poll(client, KeyRange.prefix(prefix), GetOption.firstBy(SortTarget.CREATE_REVISION))
                .value();
    }

    /// The dequeued value, or the revision at which the queue was empty.
    record PollResult(Optional<Value> value, long revision) {}

    static Value take(Client client, KeyRange keys, GetOption firstItemOption) {
        while (true) {
            var result = poll(client, keys, firstItemOption);
            if (result.value().isPresent()) {
                return result.value().get();
            }
            var unused = new KeyWaits(client).awaitPut(keys, result.revision());
        }
    }

    static PollResult poll(Client client, KeyRange keys, GetOption firstItemOption) {
        while (true) {
            var response = client.kv().get(keys, firstItemOption);
            if (response.first().isEmpty()) {
                return new PollResult(Optional.empty(), response.header().revision());
            }
            var item = response.first().get();
            var deletion = client.kv()
                    .commit(Txn.when(Compare.modRevision(item.key()).equalTo(item.modRevision()))
                            .then(Op.delete(item.key())));
            if (deletion.succeeded()) {
                return new PollResult(
                        Optional.of(item.value()), deletion.header().revision());
            }
        }
    }
}
