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
/// Guarded by its own lock; callbacks run outside it, on the `readExecutor` executor.
public final class LinearizableReads {
    /// The maximum number of waiting reads; see [PendingProposals#MAX_WAITING].
    static final int MAX_WAITING = 65_536;

    /// Further capacity for [#awaitConfirmation], which reads that wait for a large entry cannot use up.
    private static final int RESERVED_FOR_CONFIRMATIONS = 16_384;

    /// The maximum number of rounds in flight: enough to pipeline requests to the leader, and few enough that reads
    /// are batched.
    static final int MAX_ROUNDS = 8;

    /// The retry interval of a ReadIndex request, which can be lost with a message or in a leader change.
    static final long RETRY_NANOS = 500_000_000;

    private static final Log LOG = Log.of("etcdserver");

    private record Waiter(Callback<Long> callback, long deadlineNanos, boolean awaitsApply) {}

    private static final class Round {
        final List<Waiter> readers;
        final List<Long> ids = new ArrayList<>();
        long requestedNanos;

        Round(List<Waiter> readers) {
            this.readers = readers;
        }
    }

    private record ConfirmedRound(long index, List<Waiter> readers) {}

    private final Executor readExecutor;
    private final Metrics metrics;
    private List<Waiter> nextRoundReaders = new ArrayList<>();

    /// The rounds in flight, in the order of their first request.
    private final ArrayDeque<Round> inFlight = new ArrayDeque<>();

    private final Map<Long, Round> byId = new HashMap<>();
    private final PriorityQueue<ConfirmedRound> confirmed =
            new PriorityQueue<>(Comparator.comparingLong(ConfirmedRound::index));
    private long appliedIndex;
    private int pendingCount;

    /// When the batch of reads that etcd would have in flight times out.
    private long batchDeadlineNanos;

    private boolean closed;

    /// Creates the tracker.
    ///
    /// @param readExecutor runs the callbacks
    public LinearizableReads(Executor readExecutor, Metrics metrics) {
        this.readExecutor = readExecutor;
        this.metrics = metrics;
    }

    /// Registers a read. Returns true if it is the first of a new round, in which case the caller must arrange for
    /// [#requestReadIndex] to be called.
    public boolean await(Callback<Long> callback, long deadlineNanos) {
        return register(new Waiter(callback, deadlineNanos, true), MAX_WAITING);
    }

    /// Returns the deadline of a new read. etcd confirms one batch at a time, so a read first waits until the batch in
    /// flight has timed out. A client with few attempts would give up sooner without that.
    public synchronized long deadline(long nowNanos, long timeoutNanos) {
        boolean isIdle = inFlight.isEmpty() && nextRoundReaders.isEmpty();
        if (isIdle || nowNanos - batchDeadlineNanos >= 0) {
            batchDeadlineNanos = nowNanos + timeoutNanos;
        }
        return isIdle ? batchDeadlineNanos : batchDeadlineNanos + timeoutNanos;
    }

    /// Like [#await], but completes as soon as the read index is confirmed, applied or not.
    public boolean awaitConfirmation(Callback<Long> callback, long deadlineNanos) {
        return register(new Waiter(callback, deadlineNanos, false), MAX_WAITING + RESERVED_FOR_CONFIRMATIONS);
    }

    private boolean register(Waiter waiter, int maxWaiting) {
        Refusal refusal;
        synchronized (this) {
            if (!closed && pendingCount < maxWaiting) {
                pendingCount++;
                nextRoundReaders.add(waiter);
                return nextRoundReaders.size() == 1;
            }
            refusal = closed ? Refusal.STOPPED : Refusal.TOO_MANY_REQUESTS;
        }
        waiter.callback().onError(refusal);
        return false;
    }

    /// Retries overdue rounds, and starts a round for newly arrived reads if the limit allows.
    ///
    /// @param ids generates request IDs
    /// @param sendReadIndex sends a ReadIndex request to raft
    synchronized void requestReadIndex(long nowNanos, LongSupplier ids, LongConsumer sendReadIndex) {
        for (var round : inFlight) {
            if (nowNanos - round.requestedNanos >= RETRY_NANOS) {
                requestReadIndex(round, nowNanos, ids, sendReadIndex);
            }
        }
        if (!nextRoundReaders.isEmpty() && inFlight.size() < MAX_ROUNDS) {
            var round = new Round(nextRoundReaders);
            nextRoundReaders = new ArrayList<>();
            inFlight.add(round);
            requestReadIndex(round, nowNanos, ids, sendReadIndex);
        }
    }

    private void requestReadIndex(Round round, long nowNanos, LongSupplier ids, LongConsumer sendReadIndex) {
        long id = ids.getAsLong();
        round.ids.add(id);
        round.requestedNanos = nowNanos;
        byId.put(id, round);
        sendReadIndex.accept(id);
    }

    /// Makes all rounds in flight due for a retry after a leader change. A late response from the old leader is
    /// still valid, because a quorum confirmed its leadership after the request.
    synchronized void onLeaderChanged() {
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
        var confirmations = new ArrayList<Waiter>();
        List<ConfirmedRound> ready;
        synchronized (this) {
            var round = byId.get(requestId);
            if (round == null) {
                return;
            }
            var readers = new ArrayList<Waiter>();
            Round oldest;
            do {
                oldest = inFlight.getFirst();
                readers.addAll(oldest.readers);
                removeRound(oldest);
            } while (oldest != round);
            readers.removeIf(waiter -> !waiter.awaitsApply() && confirmations.add(waiter));
            if (!readers.isEmpty()) {
                confirmed.add(new ConfirmedRound(index, readers));
            }
            ready = pollApplied();
        }
        if (!confirmations.isEmpty()) {
            complete(new ConfirmedRound(index, confirmations));
        }
        ready.forEach(this::complete);
    }

    /// Completes the reads whose index is applied.
    public void onApplied(long index) {
        List<ConfirmedRound> ready;
        synchronized (this) {
            appliedIndex = index;
            ready = pollApplied();
        }
        ready.forEach(this::complete);
    }

    private List<ConfirmedRound> pollApplied() {
        if (confirmed.isEmpty() || confirmed.element().index() > appliedIndex) {
            return List.of();
        }
        var ready = new ArrayList<ConfirmedRound>();
        while (!confirmed.isEmpty() && confirmed.element().index() <= appliedIndex) {
            ready.add(confirmed.remove());
        }
        return List.copyOf(ready);
    }

    private void complete(ConfirmedRound round) {
        try {
            readExecutor.execute(() -> {
                releaseCapacity(round);
                round.readers().forEach(waiter -> waiter.callback().onSuccess(round.index()));
            });
        } catch (RejectedExecutionException _) {
            releaseCapacity(round);
            failAll(round.readers(), Refusal.STOPPED);
        }
    }

    /// Removes a round's reads from the count. They count until now, because the queue of `readExecutor` is unbounded.
    private synchronized void releaseCapacity(ConfirmedRound round) {
        pendingCount -= round.readers().size();
    }

    private static void failAll(List<Waiter> readers, Refusal refusal) {
        readers.forEach(waiter -> waiter.callback().onError(refusal));
    }

    /// Returns the number of pending reads.
    public synchronized int pendingReads() {
        return pendingCount;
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
            removeExpired(nextRoundReaders, nowNanos, expired);
            confirmed.forEach(round -> removeExpired(round.readers(), nowNanos, expired));
            confirmed.removeIf(round -> round.readers().isEmpty());
            pendingCount -= expired.size();
        }
        if (readIndexTimedOut) {
            metrics.server.slowReadIndex.increment();
            LOG.warning("timed out waiting for read index response (local node might have slow network)");
        }
        failAll(expired, Refusal.TIMED_OUT);
    }

    private static void removeExpired(List<Waiter> waiters, long nowNanos, List<Waiter> expired) {
        waiters.removeIf(waiter -> nowNanos - waiter.deadlineNanos() >= 0 && expired.add(waiter));
    }

    /// Fails all pending and future reads with `STOPPED`.
    public void close() {
        var remaining = new ArrayList<Waiter>();
        synchronized (this) {
            closed = true;
            remaining.addAll(nextRoundReaders);
            nextRoundReaders.clear();
            inFlight.forEach(round -> remaining.addAll(round.readers));
            inFlight.clear();
            byId.clear();
            confirmed.forEach(round -> remaining.addAll(round.readers()));
            confirmed.clear();
            pendingCount -= remaining.size();
        }
        failAll(remaining, Refusal.STOPPED);
    }
}
