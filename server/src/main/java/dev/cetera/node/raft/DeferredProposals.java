package dev.cetera.node.raft;

import java.util.ArrayDeque;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Queues proposals that cannot be submitted yet, in order, until their deadlines. The queue is bounded upstream: by
/// [PendingProposals] for local proposals and by [InboundMessageFilter] for forwarded ones.
///
/// Confined to the "raft" loop.
///
/// @param <T> the proposal type
final class DeferredProposals<T> {
    private record Deferred<T>(T proposal, long deadlineNanos) {}

    private final ArrayDeque<Deferred<T>> queue = new ArrayDeque<>();
    private final Consumer<T> onExpired;

    /// Creates an empty queue.
    ///
    /// @param onExpired receives each proposal that times out and will never be proposed
    DeferredProposals(Consumer<T> onExpired) {
        this.onExpired = onExpired;
    }

    void add(T proposal, long deadlineNanos) {
        queue.add(new Deferred<>(proposal, deadlineNanos));
    }

    boolean isEmpty() {
        return queue.isEmpty();
    }

    /// Passes queued proposals to `consumer`, in order, for as long as `canAccept` returns true.
    void drainTo(long nowNanos, BooleanSupplier canAccept, Consumer<T> consumer) {
        while (!queue.isEmpty() && canAccept.getAsBoolean()) {
            var first = queue.remove();
            if (nowNanos - first.deadlineNanos() < 0) {
                consumer.accept(first.proposal());
            } else {
                onExpired.accept(first.proposal());
            }
        }
    }

    /// Drops the proposals whose deadline has passed.
    void expire(long nowNanos) {
        while (!queue.isEmpty() && nowNanos - queue.element().deadlineNanos() >= 0) {
            onExpired.accept(queue.remove().proposal());
        }
    }

    /// Removes the proposals that match, and returns them in order.
    List<T> take(Predicate<T> test) {
        var taken = queue.stream().map(Deferred::proposal).filter(test).toList();
        queue.removeIf(deferred -> test.test(deferred.proposal()));
        return taken;
    }
}
