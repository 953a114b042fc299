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
    /// Of answers that gRPC holds for one connection, beyond which its calls wait, and when all connections
    /// together come to [#MANY_UNSENT].
    private static final long MOST_UNSENT = 4 << 20;

    private static final long FEW_UNSENT = 64 * 1024;

    /// Of calls that wait on one connection, beyond which others are refused. Some thousand small ones, so that it
    /// doesn't meet a client that has many calls under way and reads.
    private static final long MOST_WAITING = 16 << 20;

    /// The same when all connections together come to [#MANY_UNSENT].
    private static final long FEW_WAITING = 1 << 20;

    /// Of a call that waits, beside its request.
    private static final long CALL_BYTES = 1024;

    /// A quarter of what Netty may take.
    private static final long MANY_UNSENT = Math.max(MOST_UNSENT, PlatformDependent.maxDirectMemory() / 4);

    private final AtomicLong allUnsent;
    private final AtomicLong unsent = new AtomicLong();
    private final Queue<QueuedCall> waiting = new ArrayDeque<>();
    private long waitingBytes;

    /// A call that waits until there is capacity for its response.
    private record QueuedCall(ChunkedResponseSink.ScheduledCall call, long bytes) {}

    /// @param allUnsent bytes of answers that gRPC holds for all connections
    ResponseBacklog(AtomicLong allUnsent) {
        this.allUnsent = allUnsent;
    }

    /// So many bytes more, or less, are on the way. When they are less, [#goOn] is to follow.
    void changed(int change) {
        long now = unsent.addAndGet(change);
        // What every connection may have is not told to all of them: most answers leave at once, and would have all
        // event loops write to one place.
        long more = Math.max(0, now - FEW_UNSENT) - Math.max(0, now - change - FEW_UNSENT);
        if (more != 0) {
            allUnsent.addAndGet(more);
        }
    }

    /// Returns whether the unsent bytes are far above the level at which calls wait, with this connection among the
    /// causes.
    boolean isOverloaded() {
        return unsent.get() >= FEW_UNSENT && allUnsent.get() > MANY_UNSENT + MANY_UNSENT / 2;
    }

    /// Gives those who wait their turn, as far as there is room.
    void goOn() {
        while (!waiting.isEmpty() && hasRoom()) {
            var next = waiting.remove();
            waitingBytes -= next.bytes();
            allUnsent.addAndGet(-next.bytes());
            next.call().begin();
        }
    }

    /// Has a call begin, at once or when it is its turn.
    void add(ChunkedResponseSink.ScheduledCall call) {
        if (waiting.isEmpty() && hasRoom()) {
            call.begin();
        } else {
            makeWait(call);
        }
    }

    /// What waits is in memory as answers are, and is counted with those of all connections. One call may always
    /// wait, however large it is.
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

    /// A connection on which nothing is unsent always has some, so whoever waits gets a turn.
    private boolean hasRoom() {
        long here = unsent.get();
        return here < FEW_UNSENT || (here < MOST_UNSENT && allUnsent.get() < MANY_UNSENT);
    }
}
