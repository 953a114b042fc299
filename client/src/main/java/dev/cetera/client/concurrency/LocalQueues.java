package dev.cetera.client.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Orders the threads of one [Coordinator] before they enter a [WaiterQueue], so that it has no more keys there than
/// the queue's limit. A name that is not in use takes no memory. Unlike with the JDK's fair locks, closing can end the
/// waits. Thread-safe.
final class LocalQueues {
    @GuardedBy("this")
    private final Map<WaiterQueue, Tickets> queues = new HashMap<>();

    @GuardedBy("this")
    private boolean closed;

    /// Completes when the last ticket has left after [#close].
    private final CompletableFuture<@Nullable Void> drained = new CompletableFuture<>();

    private record Tickets(Set<Ticket> admitted, Set<Ticket> waiting) {}

    /// A thread's place.
    final class Ticket {
        private final WaiterQueue queue;

        /// Completes at the thread's turn, or fails when the coordinator closes.
        final CompletableFuture<@Nullable Void> admission = new CompletableFuture<>();

        private Ticket(WaiterQueue queue) {
            this.queue = queue;
        }

        /// Gives up the place or the turn. Further calls have no effect.
        void leave() {
            remove(this);
        }
    }

    static IllegalStateException closedException() {
        return new IllegalStateException("the coordinator is closed");
    }

    synchronized Ticket enter(WaiterQueue queue) {
        if (closed) {
            throw closedException();
        }
        var ticket = new Ticket(queue);
        var tickets = queues.computeIfAbsent(queue, unused -> new Tickets(new HashSet<>(), new LinkedHashSet<>()));
        tickets.waiting.add(ticket);
        admit(queue, tickets);
        return ticket;
    }

    private synchronized void remove(Ticket ticket) {
        var tickets = queues.get(ticket.queue);
        if (tickets != null && (tickets.admitted.remove(ticket) || tickets.waiting.remove(ticket))) {
            admit(ticket.queue, tickets);
        }
    }

    /// The futures have no dependents but parked threads, so they complete under the lock.
    @GuardedBy("this")
    private void admit(WaiterQueue queue, Tickets tickets) {
        for (var next = tickets.waiting.iterator(); next.hasNext() && tickets.admitted.size() < queue.limit(); ) {
            var ticket = next.next();
            next.remove();
            tickets.admitted.add(ticket);
            ticket.admission.complete(null);
        }
        if (tickets.admitted.isEmpty()) {
            queues.remove(queue);
        }
        if (closed && queues.isEmpty()) {
            drained.complete(null);
        }
    }

    /// Ends the waits, and returns a future that completes when all admitted threads have left.
    synchronized CompletableFuture<?> close() {
        closed = true;
        for (var tickets : new ArrayList<>(queues.values())) {
            tickets.waiting.forEach(ticket -> ticket.admission.completeExceptionally(closedException()));
            tickets.waiting.clear();
        }
        if (queues.isEmpty()) {
            drained.complete(null);
        }
        return drained;
    }
}
