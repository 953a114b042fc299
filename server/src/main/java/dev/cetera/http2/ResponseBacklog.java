package dev.cetera.http2;

import dev.cetera.rpc.ChunkedResponseSink;
import io.netty.util.internal.PlatformDependent;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;

/// Applies backpressure to the responses of one connection that grpc-java buffers whole. Only a limited amount may be
/// in flight; further calls are queued, up to a byte limit, so that a client that sends requests without reading cannot
/// exhaust memory.
///
/// Confined to the connection's event loop, except for [#changed].
final class ResponseBacklog {
    /// The unsent bytes of one connection at which its calls are queued. The lower limit below applies once the
    /// total of all connections reaches [#MANY_UNSENT].
    private static final long MOST_UNSENT = 4 << 20;

    private static final long FEW_UNSENT = 64 * 1024;

    /// The bytes of queued calls on one connection above which further calls are refused. It allows several
    /// thousand small calls, so that a busy client that does read is not affected.
    private static final long MOST_WAITING = 16 << 20;

    /// The limit on queued bytes once the total of all connections reaches [#MANY_UNSENT].
    private static final long FEW_WAITING = 1 << 20;

    /// The overhead of a queued call, in addition to its request.
    private static final long CALL_BYTES = 1024;

    /// The total for all connections at which the lower limits apply: a quarter of Netty's direct memory limit.
    private static final long MANY_UNSENT = Math.max(MOST_UNSENT, PlatformDependent.maxDirectMemory() / 4);

    private final AtomicLong allUnsent;
    private final AtomicLong unsent = new AtomicLong();
    private final Queue<QueuedCall> waiting = new ArrayDeque<>();
    private long waitingBytes;

    /// A call that waits until there is capacity for its response.
    private record QueuedCall(ChunkedResponseSink.ScheduledCall call, long bytes) {}

    /// Creates the backlog of one connection.
    ///
    /// @param allUnsent the response bytes that grpc-java buffers for all connections
    ResponseBacklog(AtomicLong allUnsent) {
        this.allUnsent = allUnsent;
    }

    /// Adjusts the number of unsent bytes. After a decrease, the caller must call [#goOn].
    void changed(int change) {
        long now = unsent.addAndGet(change);
        // Only bytes above the per-connection allowance are added to the total. Most responses are sent immediately,
        // and counting them would make all event loops contend on one counter.
        long more = Math.max(0, now - FEW_UNSENT) - Math.max(0, now - change - FEW_UNSENT);
        if (more != 0) {
            allUnsent.addAndGet(more);
        }
    }

    /// Returns whether the unsent bytes are far above the level at which calls are queued, and this connection
    /// contributes to that.
    boolean isOverloaded() {
        return unsent.get() >= FEW_UNSENT && allUnsent.get() > MANY_UNSENT + MANY_UNSENT / 2;
    }

    /// Starts queued calls while there is capacity.
    void goOn() {
        while (!waiting.isEmpty() && hasRoom()) {
            var next = waiting.remove();
            waitingBytes -= next.bytes();
            allUnsent.addAndGet(-next.bytes());
            next.call().begin();
        }
    }

    /// Starts a call, or queues it if there is no capacity.
    void add(ChunkedResponseSink.ScheduledCall call) {
        if (waiting.isEmpty() && hasRoom()) {
            call.begin();
        } else {
            makeWait(call);
        }
    }

    /// Queues a call, or refuses it if the queue is full. Queued requests use memory as responses do, and count
    /// toward the total of all connections. An empty queue accepts a call of any size.
    private void makeWait(ChunkedResponseSink.ScheduledCall call) {
        long bytes = CALL_BYTES + call.bytes();
        long most = allUnsent.get() < MANY_UNSENT ? MOST_WAITING : FEW_WAITING;
        if (!waiting.isEmpty() && waitingBytes + bytes > most) {
            call.refuse();
            return;
        }
        waitingBytes += bytes;
        allUnsent.addAndGet(bytes);
        waiting.add(new QueuedCall(call, bytes));
    }

    /// Returns whether a call may start. This is always true for a connection with no unsent bytes, so queued calls
    /// cannot starve.
    private boolean hasRoom() {
        long here = unsent.get();
        return here < FEW_UNSENT || (here < MOST_UNSENT && allUnsent.get() < MANY_UNSENT);
    }
}
