package dev.cetera.node.raft;

import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Queues proposals that cannot be submitted yet, in order, until their deadlines. The queue is bounded upstream: by
/// [PendingProposals] for local proposals and by [InboundMessageFilter] for forwarded ones.
///
/// Confined to the "raft" loop.
///
/// @param <T> the proposal type
final class DeferredProposals<T> {
    private record Deferred<T>(T proposal, long deadlineNanos) {}

    private final ArrayDeque<Deferred<T>> waiting = new ArrayDeque<>();
    private final Consumer<T> expired;

    /// Creates an empty queue.
    ///
    /// @param expired receives each proposal that times out and will never be proposed
    DeferredProposals(Consumer<T> expired) {
        this.expired = expired;
    }

    void add(T proposal, long deadlineNanos) {
        waiting.add(new Deferred<>(proposal, deadlineNanos));
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /// Passes queued proposals to `to`, in order, for as long as `taken` returns true.
    void passOn(long nowNanos, BooleanSupplier taken, Consumer<T> to) {
        while (!waiting.isEmpty() && taken.getAsBoolean()) {
            var first = waiting.remove();
            if (nowNanos - first.deadlineNanos() < 0) {
                to.accept(first.proposal());
            } else {
                expired.accept(first.proposal());
            }
        }
    }

    /// Drops the proposals whose deadline has passed.
    void expire(long nowNanos) {
        while (!waiting.isEmpty() && nowNanos - waiting.element().deadlineNanos() >= 0) {
            expired.accept(waiting.remove().proposal());
        }
    }
}
