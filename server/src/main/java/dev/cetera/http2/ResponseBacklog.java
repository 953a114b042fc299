package dev.cetera.http2;

import dev.cetera.memory.UnsentAccount;
import dev.cetera.memory.UnsentBudget;
import dev.cetera.memory.UnsentBudget.Pace;
import dev.cetera.rpc.ChunkedResponseSink;
import java.util.ArrayDeque;
import java.util.Queue;

/// Applies backpressure to the responses of one connection that cannot wait for a turn, such as those to writes. Only a
/// limited amount may be in flight; further calls are queued, up to a byte limit, so that a client that sends requests
/// without reading cannot exhaust memory.
///
/// Confined to the connection's event loop, except for [#isOverloaded].
final class ResponseBacklog {
    /// The unsent bytes of one connection at which its calls are queued. The lower limit below applies once the
    /// budget of all connections is full.
    private static final long MAX_UNSENT_BYTES = 4 << 20;

    private static final long UNSENT_ALLOWANCE_BYTES = 64 * 1024;

    /// The bytes of queued calls on one connection above which further calls are refused. It allows several
    /// thousand small calls, so that a busy client that does read is not affected.
    private static final long MAX_QUEUED_BYTES = 16 << 20;

    /// The limit on queued bytes once the budget of all connections is full.
    private static final long REDUCED_MAX_QUEUED_BYTES = 1 << 20;

    /// The overhead of a queued call, in addition to its request.
    private static final long CALL_BYTES = 1024;

    private final UnsentAccount account;
    private final UnsentBudget budget;
    private final Queue<QueuedCall> queue = new ArrayDeque<>();
    private long queuedBytes;

    /// A call that waits until there is capacity for its response.
    private record QueuedCall(ChunkedResponseSink.ScheduledCall call, long bytes) {}

    ResponseBacklog(UnsentAccount account) {
        this.account = account;
        this.budget = account.budget();
    }

    /// Returns whether the unsent bytes are far above the level at which calls are queued. That level is higher for a
    /// connection that has few itself. The caller then refuses a call, which this counts.
    boolean isOverloaded() {
        if (!budget.isFullFor(account.responseBytes() < UNSENT_ALLOWANCE_BYTES ? Pace.FAST : Pace.UNKNOWN)) {
            return false;
        }
        budget.recordRefusal();
        return true;
    }

    /// Starts queued calls while there is capacity.
    void drain() {
        while (!queue.isEmpty() && hasCapacity()) {
            var next = queue.remove();
            queuedBytes -= next.bytes();
            account.addHeldBytes(-next.bytes());
            next.call().begin();
        }
    }

    /// Starts a call, or queues it if there is no capacity.
    void add(ChunkedResponseSink.ScheduledCall call) {
        if (queue.isEmpty() && hasCapacity()) {
            call.begin();
        } else {
            enqueue(call);
        }
    }

    /// Queues a call, or refuses it if the queue is full. Queued requests use memory as responses do, and count
    /// toward the total of all connections. An empty queue accepts a call of any size.
    private void enqueue(ChunkedResponseSink.ScheduledCall call) {
        long bytes = CALL_BYTES + call.bytes();
        long limit = budget.isFullFor(Pace.FAST) ? REDUCED_MAX_QUEUED_BYTES : MAX_QUEUED_BYTES;
        if (!queue.isEmpty() && queuedBytes + bytes > limit) {
            budget.recordRefusal();
            call.reject();
            return;
        }
        queuedBytes += bytes;
        account.addHeldBytes(bytes);
        queue.add(new QueuedCall(call, bytes));
    }

    /// Returns whether a call may start. This is always true for a connection with no unsent bytes, so queued calls
    /// cannot starve.
    private boolean hasCapacity() {
        long connectionBytes = account.responseBytes();
        return connectionBytes < UNSENT_ALLOWANCE_BYTES
                || (connectionBytes < MAX_UNSENT_BYTES && !budget.isFullFor(account.isSlow() ? Pace.SLOW : Pace.FAST));
    }
}
