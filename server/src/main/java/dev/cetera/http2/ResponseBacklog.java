package dev.cetera.http2;

import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.RefusalLog;
import dev.cetera.rpc.ChunkedResponseSink;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;

/// Applies backpressure to the responses of one connection that grpc-java buffers whole. Only a limited amount may be
/// in flight; further calls are queued, up to a byte limit, so that a client that sends requests without reading cannot
/// exhaust memory.
///
/// Confined to the connection's event loop, except for [#addUnsent].
final class ResponseBacklog {
    /// The unsent bytes of one connection at which its calls are queued. The lower limit below applies once the
    /// total of all connections reaches [#TOTAL_UNSENT_THRESHOLD].
    private static final long MAX_UNSENT_BYTES = 4 << 20;

    private static final long UNSENT_ALLOWANCE_BYTES = 64 * 1024;

    /// The bytes of queued calls on one connection above which further calls are refused. It allows several
    /// thousand small calls, so that a busy client that does read is not affected.
    private static final long MAX_QUEUED_BYTES = 16 << 20;

    /// The limit on queued bytes once the total of all connections reaches [#TOTAL_UNSENT_THRESHOLD].
    private static final long REDUCED_MAX_QUEUED_BYTES = 1 << 20;

    /// The overhead of a queued call, in addition to its request.
    private static final long CALL_BYTES = 1024;

    /// The total for all connections at which the lower limits apply.
    private static final long TOTAL_UNSENT_THRESHOLD = ClientMemory.UNSENT_BYTES;

    private final RefusalLog refusals;
    private final AtomicLong totalUnsentBytes;
    private final AtomicLong unsentBytes = new AtomicLong();
    private final Queue<QueuedCall> queue = new ArrayDeque<>();
    private long queuedBytes;

    /// A call that waits until there is capacity for its response.
    private record QueuedCall(ChunkedResponseSink.ScheduledCall call, long bytes) {}

    /// Creates the backlog of one connection.
    ///
    /// @param totalUnsentBytes the response bytes that grpc-java buffers for all connections
    ResponseBacklog(AtomicLong totalUnsentBytes, RefusalLog refusals) {
        this.refusals = refusals;
        this.totalUnsentBytes = totalUnsentBytes;
    }

    /// Adjusts the number of unsent bytes. After a decrease, the caller must call [#drain].
    void addUnsent(int deltaBytes) {
        long newUnsentBytes = unsentBytes.addAndGet(deltaBytes);
        // Only bytes above the per-connection allowance are added to the total. Most responses are sent immediately,
        // and counting them would make all event loops contend on one counter.
        long totalDelta = Math.max(0, newUnsentBytes - UNSENT_ALLOWANCE_BYTES)
                - Math.max(0, newUnsentBytes - deltaBytes - UNSENT_ALLOWANCE_BYTES);
        if (totalDelta != 0) {
            totalUnsentBytes.addAndGet(totalDelta);
        }
    }

    /// Returns whether the unsent bytes are far above the level at which calls are queued. That level is twice as high
    /// for a connection that has few itself. The caller then refuses a call, which this counts.
    boolean isOverloaded() {
        int thresholdHalves = unsentBytes.get() < UNSENT_ALLOWANCE_BYTES ? 6 : 3;
        if (totalUnsentBytes.get() <= TOTAL_UNSENT_THRESHOLD / 2 * thresholdHalves) {
            return false;
        }
        refusals.recordRefusal(totalUnsentBytes.get(), TOTAL_UNSENT_THRESHOLD);
        return true;
    }

    /// Starts queued calls while there is capacity.
    void drain() {
        while (!queue.isEmpty() && hasCapacity()) {
            var next = queue.remove();
            queuedBytes -= next.bytes();
            totalUnsentBytes.addAndGet(-next.bytes());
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
        long limit = totalUnsentBytes.get() < TOTAL_UNSENT_THRESHOLD ? MAX_QUEUED_BYTES : REDUCED_MAX_QUEUED_BYTES;
        if (!queue.isEmpty() && queuedBytes + bytes > limit) {
            refusals.recordRefusal(queuedBytes, limit);
            call.reject();
            return;
        }
        queuedBytes += bytes;
        totalUnsentBytes.addAndGet(bytes);
        queue.add(new QueuedCall(call, bytes));
    }

    /// Returns whether a call may start. This is always true for a connection with no unsent bytes, so queued calls
    /// cannot starve.
    private boolean hasCapacity() {
        long connectionBytes = unsentBytes.get();
        return connectionBytes < UNSENT_ALLOWANCE_BYTES
                || (connectionBytes < MAX_UNSENT_BYTES && totalUnsentBytes.get() < TOTAL_UNSENT_THRESHOLD);
    }
}
