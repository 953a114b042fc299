package dev.cetera.node.raft;

import dev.cetera.api.Refusal;
import dev.cetera.cluster.MemberId;
import dev.cetera.golang.GoDuration;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogEvent;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.Callback;
import dev.cetera.raft.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/// Tracks the callers that wait for a leadership transfer.
///
/// Guarded by its own lock; callbacks run outside it.
public final class LeaderTransfers {
    private static final Log LOG = Log.of("etcdserver");

    private record Waiter(long from, long target, Callback<Long> callback, long startedNanos, long deadlineNanos) {}

    private final TimeSource time;
    private final long timeoutNanos;
    private List<Waiter> waiters = new ArrayList<>();
    private boolean closed;

    public LeaderTransfers(TimeSource time, long timeoutNanos) {
        this.time = time;
        this.timeoutNanos = timeoutNanos;
    }

    /// Registers a waiter. Returns false and fails the callback if the member is stopping.
    public boolean register(long from, long target, Callback<Long> callback) {
        long now = time.nanos();
        synchronized (this) {
            if (!closed) {
                waiters.add(new Waiter(from, target, callback, now, now + timeoutNanos));
                LOG.info(MemberId.text(from) + " starts leadership transfer from " + MemberId.text(from) + " to "
                        + MemberId.text(target));
                return true;
            }
        }
        callback.onError(Refusal.STOPPED);
        return false;
    }

    /// Completes the transfers whose target is now the leader.
    public void onLeaderChanged(Status status) {
        for (var completed : removeMatching(waiter -> waiter.target == status.leader())) {
            long elapsedNanos = time.nanos() - completed.startedNanos;
            LOG.info(
                    MemberId.text(completed.from) + " finished leadership transfer from "
                            + MemberId.text(completed.from)
                            + " to " + MemberId.text(completed.target) + " (took "
                            + GoDuration.format(elapsedNanos) + ")",
                    LogEvent.of("leadership transfer finished")
                            .withId("local-member-id", completed.from)
                            .withId("old-leader-member-id", completed.from)
                            .withId("new-leader-member-id", completed.target)
                            .withDuration("took", elapsedNanos));
            completed.callback.onSuccess(completed.target);
        }
    }

    public void expire(long nowNanos) {
        for (var expired : removeMatching(waiter -> nowNanos - waiter.deadlineNanos >= 0)) {
            expired.callback.onError(Refusal.TIMED_OUT_TRANSFER);
        }
    }

    public void close() {
        synchronized (this) {
            closed = true;
        }
        removeMatching(_ -> true).forEach(waiter -> waiter.callback.onError(Refusal.STOPPED));
    }

    private synchronized List<Waiter> removeMatching(Predicate<Waiter> predicate) {
        var removed = waiters.stream().filter(predicate).toList();
        waiters = new ArrayList<>(waiters.stream().filter(predicate.negate()).toList());
        return removed;
    }
}
