package dev.cetera.client.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.client.CanceledException;
import dev.cetera.client.Client;
import dev.cetera.client.Compare;
import dev.cetera.client.DeadlineException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.EtcdException.Fate;
import dev.cetera.client.Key;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import dev.cetera.client.TxnResponse;
import dev.cetera.client.Value;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/// A `long` that processes update atomically. Its key holds it in decimal, and a missing key counts as 0.
///
/// Each update counts once, or its caller gets an [EtcdException] whose [fate][EtcdException#fate] says whether it may
/// have counted. Updates outlast elections and outages, up to the client's timeout. All methods throw an
/// [IllegalStateException] if the key's value is no number.
///
/// One transaction at a time carries the updates of all waiting threads, so they do not conflict with each other.
/// Thread-safe.
public final class DistributedCounter {
    private static final Duration RETRY_DELAY = Duration.ofMillis(50);

    private final Client client;
    private final Key key;

    /// The updates that are in no transaction, in order.
    @GuardedBy("this")
    private final Set<Update> queued = new LinkedHashSet<>();

    @GuardedBy("this")
    private boolean isRunning;

    /// The key as last seen. It is only a guess, which each transaction checks. Confined to the running
    /// transaction.
    private Optional<KeyValue> remembered = Optional.empty();

    private static final class Update {
        final LongUnaryOperator function;

        /// Completes with the value before this update. It is canceled if the caller gives up.
        final CompletableFuture<Long> previous = new CompletableFuture<>();

        Update(LongUnaryOperator function) {
            this.function = function;
        }
    }

    /// A transaction, and what to tell the callers if its comparison holds.
    private record Batch(List<Update> updates, Txn txn, Value result, List<Runnable> replies) {}

    DistributedCounter(Client client, Key key) {
        this.client = client;
        this.key = key;
    }

    /// Returns the current value, by a linearizable read.
    public long get() {
        return valueOf(client.kv().get(key).first());
    }

    /// Adds 1, and returns the new value.
    public long incrementAndGet() {
        return addAndGet(1);
    }

    /// Adds `delta`, and returns the new value.
    ///
    /// @throws ArithmeticException if that would overflow; the counter is then unchanged
    public long addAndGet(long delta) {
        return getAndUpdate(value -> Math.addExact(value, delta)) + delta;
    }

    /// Sets the value if it is `expected`, and returns whether it was.
    public boolean compareAndSet(long expected, long newValue) {
        return getAndUpdate(value -> value == expected ? newValue : value) == expected;
    }

    private long valueOf(Optional<KeyValue> kv) {
        try {
            return kv.isEmpty() ? 0 : Long.parseLong(kv.get().value().string().strip());
        } catch (NumberFormatException e) {
            throw new IllegalStateException("the value of the counter " + key + " is not a 64-bit decimal number");
        }
    }

    private long getAndUpdate(LongUnaryOperator function) {
        if (Thread.currentThread().isInterrupted()) {
            throw CanceledException.of(Fate.NOT_APPLIED);
        }
        var update = new Update(function);
        boolean wasRunning;
        synchronized (this) {
            queued.add(update);
            wasRunning = isRunning;
            isRunning = true;
        }
        if (!wasRunning) {
            // On a client thread, so that this caller's gRPC deadline does not end the updates of others.
            client.later(() -> send(List.of(), new ConflictBackoff()), Duration.ZERO);
        }
        var timeout = client.config().timeout();
        try {
            if (Waits.await(update.previous, timeout.isZero() ? Waits.FOREVER : timeout)) {
                return update.previous.join();
            }
        } catch (CanceledException e) {
            throw CanceledException.of(abandon(update));
        }
        throw DeadlineException.of(abandon(update));
    }

    private synchronized Fate abandon(Update update) {
        update.previous.cancel(false);
        return queued.remove(update) ? Fate.NOT_APPLIED : Fate.UNKNOWN;
    }

    /// Sends the next transaction, if an update waits.
    ///
    /// @param earlier updates that no transaction has applied or can apply
    private void send(List<Update> earlier, ConflictBackoff backoff) {
        var updates = new ArrayList<>(earlier);
        synchronized (this) {
            updates.addAll(queued);
            queued.clear();
            updates.removeIf(update -> update.previous.isDone());
            isRunning = !updates.isEmpty();
        }
        if (!updates.isEmpty()) {
            backoff.onAttempt();
            commit(plan(updates), backoff, null);
        }
    }

    private Batch plan(List<Update> updates) {
        long before = valueOf(remembered);
        long value = before;
        var replies = new ArrayList<Runnable>();
        for (var update : updates) {
            long previous = value;
            try {
                value = update.function.applyAsLong(previous);
                replies.add(() -> update.previous.complete(previous));
            } catch (ArithmeticException e) {
                var overflow = new ArithmeticException("the counter " + key + " would overflow from " + previous);
                replies.add(() -> update.previous.completeExceptionally(overflow));
            }
        }
        // After a restore, the same mod revision can have another value.
        var unchanged = remembered
                .map(kv -> Txn.when(
                        Compare.modRevision(key).equalTo(kv.modRevision()),
                        Compare.value(key).equalTo(kv.value())))
                .orElseGet(() -> Txn.when(Compare.missing(key)));
        var result = Value.of(Long.toString(value));
        var txn = value == before ? unchanged : unchanged.then(Op.put(key, result));
        return new Batch(updates, txn.otherwise(Op.get(key)), result, replies);
    }

    /// @param doubt the failure of an earlier attempt of this same transaction that may have been applied, or null
    private void commit(Batch batch, ConflictBackoff backoff, @Nullable EtcdException doubt) {
        var unused = client.kv()
                .within(LeasePool.REQUEST_TIMEOUT)
                .async()
                .commit(batch.txn)
                .whenComplete((response, failure) -> {
                    if (failure == null) {
                        onResponse(batch, backoff, doubt, response);
                    } else {
                        onFailure(batch, backoff, doubt, failure);
                    }
                });
    }

    private void onResponse(Batch batch, ConflictBackoff backoff, @Nullable EtcdException doubt, TxnResponse response) {
        if (response.succeeded()) {
            if (!batch.txn.success().isEmpty()) {
                remembered = Optional.of(
                        new KeyValue(key, batch.result, 0, response.header().revision(), 0, 0));
            }
            batch.replies.forEach(Runnable::run);
            send(List.of(), new ConflictBackoff());
            return;
        }
        try {
            remembered = response.get(0).first();
            var unused = valueOf(remembered);
        } catch (IllegalStateException e) {
            remembered = Optional.empty();
            fail(batch, doubt == null ? e : doubt);
            return;
        }
        if (doubt != null) {
            fail(batch, doubt); // even the expected value may be another process's
        } else {
            client.later(() -> send(batch.updates, backoff), backoff.onConflictWithCurrentValues());
        }
    }

    /// A transaction with an unknown outcome is repeated unchanged: its comparison lets at most one copy apply.
    private void onFailure(Batch batch, ConflictBackoff backoff, @Nullable EtcdException doubt, Throwable failure) {
        if (!(failure instanceof EtcdException cause) || !cause.mayPass()) {
            fail(batch, doubt == null ? failure : doubt);
        } else if (doubt == null
                && (cause.fate() == Fate.NOT_APPLIED || batch.txn.success().isEmpty())) {
            client.later(() -> send(batch.updates, backoff), RETRY_DELAY);
        } else if (batch.updates.stream().allMatch(update -> update.previous.isDone())) {
            send(List.of(), new ConflictBackoff());
        } else {
            client.later(() -> commit(batch, backoff, doubt == null ? cause : doubt), RETRY_DELAY);
        }
    }

    private void fail(Batch batch, Throwable failure) {
        batch.updates.forEach(update -> update.previous.completeExceptionally(failure));
        client.later(() -> send(List.of(), new ConflictBackoff()), Duration.ZERO);
    }
}
