package dev.cetera.node.raft;

import dev.cetera.api.Refusal;
import dev.cetera.logs.Log;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.Callback;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Tracks linearizable reads while they wait, first for the leader to confirm a read index and then for that index to
/// be applied.
///
/// Reads are batched into rounds. Those that arrive while the maximum number of rounds is in flight form the next
/// round. A round without a response is retried under a new ID. A response to any of its IDs completes the round and
/// all earlier rounds, because those started waiting before it.
///
/// Guarded by its own lock; callbacks run outside it, on the `reading` executor.
public final class LinearizableReads {
    /// The maximum number of waiting reads; see [PendingProposals#MAX_WAITING].
    static final int MAX_WAITING = 65_536;

    /// The maximum number of rounds in flight: enough to pipeline requests to the leader, and few enough that reads
    /// are batched.
    static final int MAX_ROUNDS = 8;

    /// The retry interval of a ReadIndex request, which can be lost with a message or in a leader change.
    static final long RETRY_NANOS = 500_000_000;

    private static final Log LOG = Log.of("etcdserver");

    private record Waiter(Callback<Long> answer, long deadlineNanos) {}

    private static final class Round {
        final List<Waiter> readers;
        final List<Long> ids = new ArrayList<>();
        long requestedNanos;

        Round(List<Waiter> readers) {
            this.readers = readers;
        }
    }

    private record Confirmed(long index, List<Waiter> readers) {}

    private final Executor reading;
    private final Metrics metrics;
    private List<Waiter> arrived = new ArrayList<>();

    /// The rounds in flight, in the order of their first request.
    private final ArrayDeque<Round> inFlight = new ArrayDeque<>();

    private final Map<Long, Round> byId = new HashMap<>();
    private final PriorityQueue<Confirmed> confirmed = new PriorityQueue<>(Comparator.comparingLong(Confirmed::index));
    private long applied;
    private int count;
    private boolean closed;

    /// Creates the tracker.
    ///
    /// @param reading runs the callbacks
    public LinearizableReads(Executor reading, Metrics metrics) {
        this.reading = reading;
        this.metrics = metrics;
    }

    /// Registers a read. Returns true if it is the first of a new round, in which case the caller must arrange for
    /// [#ask] to be called.
    public boolean await(Callback<Long> callback, long deadlineNanos) {
        Refusal why;
        synchronized (this) {
            if (!closed && count < MAX_WAITING) {
                count++;
                arrived.add(new Waiter(callback, deadlineNanos));
                return arrived.size() == 1;
            }
            why = closed ? Refusal.STOPPED : Refusal.TOO_MANY_REQUESTS;
        }
        callback.refused(why);
        return false;
    }

    /// Retries overdue rounds, and starts a round for newly arrived reads if the limit allows.
    ///
    /// @param ids generates request IDs
    /// @param ask sends a ReadIndex request to raft
    synchronized void ask(long nowNanos, LongSupplier ids, LongConsumer ask) {
        for (var round : inFlight) {
            if (nowNanos - round.requestedNanos >= RETRY_NANOS) {
                ask(round, nowNanos, ids, ask);
            }
        }
        if (!arrived.isEmpty() && inFlight.size() < MAX_ROUNDS) {
            var round = new Round(arrived);
            arrived = new ArrayList<>();
            inFlight.add(round);
            ask(round, nowNanos, ids, ask);
        }
    }

    private void ask(Round round, long nowNanos, LongSupplier ids, LongConsumer ask) {
        long id = ids.getAsLong();
        round.ids.add(id);
        round.requestedNanos = nowNanos;
        byId.put(id, round);
        ask.accept(id);
    }

    /// Makes all rounds in flight due for a retry after a leader change. A late response from the old leader is
    /// still valid, because a quorum confirmed its leadership after the request.
    synchronized void newLeader() {
        if (!inFlight.isEmpty()) {
            metrics.server.readIndexFailed.increment();
        }
        inFlight.forEach(round -> round.requestedNanos -= RETRY_NANOS);
    }

    private void removeRound(Round round) {
        inFlight.remove(round);
        round.ids.forEach(byId::remove);
    }

    /// Handles a ReadIndex response. The reads of that round and all earlier rounds may proceed once `index` is
    /// applied.
    void confirm(long requestId, long index) {
        List<Confirmed> ready;
        synchronized (this) {
            var round = byId.get(requestId);
            if (round == null) {
                return;
            }
            var readers = new ArrayList<Waiter>();
            Round each;
            do {
                each = inFlight.getFirst();
                readers.addAll(each.readers);
                removeRound(each);
            } while (each != round);
            confirmed.add(new Confirmed(index, readers));
            ready = pollApplied();
        }
        ready.forEach(this::answer);
    }

    /// Completes the reads whose index is applied.
    public void applied(long index) {
        List<Confirmed> ready;
        synchronized (this) {
            applied = index;
            ready = pollApplied();
        }
        ready.forEach(this::answer);
    }

    private List<Confirmed> pollApplied() {
        if (confirmed.isEmpty() || confirmed.element().index() > applied) {
            return List.of();
        }
        var ready = new ArrayList<Confirmed>();
        while (!confirmed.isEmpty() && confirmed.element().index() <= applied) {
            ready.add(confirmed.remove());
        }
        return ready;
    }

    private void answer(Confirmed round) {
        try {
            reading.execute(() -> {
                releaseCapacity(round);
                round.readers().forEach(waiter -> waiter.answer().done(round.index()));
            });
        } catch (RejectedExecutionException _) {
            releaseCapacity(round);
            refuse(round.readers(), Refusal.STOPPED);
        }
    }

    /// Removes a round's reads from the count. They count until now, because the queue of `reading` is unbounded.
    private synchronized void releaseCapacity(Confirmed round) {
        count -= round.readers().size();
    }

    private static void refuse(List<Waiter> readers, Refusal why) {
        readers.forEach(waiter -> waiter.answer().refused(why));
    }

    /// Returns the number of pending reads.
    public synchronized int waiting() {
        return count;
    }

    /// Fails the reads whose deadline has passed.
    public void expire(long nowNanos) {
        var expired = new ArrayList<Waiter>();
        boolean readIndexTimedOut;
        synchronized (this) {
            for (var round : List.copyOf(inFlight)) {
                removeExpired(round.readers, nowNanos, expired);
                if (round.readers.isEmpty()) {
                    removeRound(round);
                }
            }
            readIndexTimedOut = !expired.isEmpty();
            removeExpired(arrived, nowNanos, expired);
            confirmed.forEach(round -> removeExpired(round.readers(), nowNanos, expired));
            confirmed.removeIf(round -> round.readers().isEmpty());
            count -= expired.size();
        }
        if (readIndexTimedOut) {
            metrics.server.slowReadIndex.increment();
            LOG.warning("timed out waiting for read index response (local node might have slow network)");
        }
        refuse(expired, Refusal.TIMED_OUT);
    }

    private static void removeExpired(List<Waiter> from, long nowNanos, List<Waiter> into) {
        from.removeIf(waiter -> nowNanos - waiter.deadlineNanos() >= 0 && into.add(waiter));
    }

    /// Fails all pending and future reads with `STOPPED`.
    public void close() {
        var all = new ArrayList<Waiter>();
        synchronized (this) {
            closed = true;
            all.addAll(arrived);
            arrived.clear();
            inFlight.forEach(round -> all.addAll(round.readers));
            inFlight.clear();
            byId.clear();
            confirmed.forEach(round -> all.addAll(round.readers()));
            confirmed.clear();
            count -= all.size();
        }
        refuse(all, Refusal.STOPPED);
    }
}
