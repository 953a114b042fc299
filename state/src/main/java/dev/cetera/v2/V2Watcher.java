package dev.cetera.v2;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// One watch of the v2 store, with its queue of unread events.
///
/// A watcher never skips an event. If it cannot deliver one, because its queue is full or a snapshot has replaced the
/// store, it ends, and its client can resume from the history.
///
/// Thread-safe.
public final class V2Watcher implements AutoCloseable {
    /// Thrown if the requested index is older than the history.
    public static final class HistoryClearedException extends Exception {
        private static final long serialVersionUID = 1;

        private final long index;

        HistoryClearedException(long oldestIndex, long sinceIndex, long index) {
            super(
                    "the requested history has been cleared [" + oldestIndex + "/" + sinceIndex + "]",
                    null,
                    false,
                    false);
            this.index = index;
        }

        public V2Error error() {
            return new V2Error(V2Error.Code.HISTORY_CLEARED, String.valueOf(getMessage()), index);
        }
    }

    final String path;
    final boolean recursive;
    final long sinceIndex;
    private final boolean stream;
    private final long startIndex;
    private final Consumer<V2Watcher> unregister;

    @GuardedBy("this")
    private final Queue<V2Event> queue = new ArrayDeque<>(1);

    @GuardedBy("this")
    private long queuedBytes;

    @GuardedBy("this")
    private boolean ended;

    private volatile Runnable listener = () -> {};

    V2Watcher(
            String path,
            boolean recursive,
            boolean stream,
            long sinceIndex,
            long startIndex,
            Consumer<V2Watcher> unregister) {
        this.path = path;
        this.recursive = recursive;
        this.stream = stream;
        this.sinceIndex = sinceIndex;
        this.startIndex = startIndex;
        this.unregister = unregister;
    }

    /// Returns the store's index when the watch began.
    public long startIndex() {
        return startIndex;
    }

    /// Sets the listener that runs when the queue becomes non-empty or the watcher ends. It runs on the applier and
    /// must not block. Events that are already queued do not trigger it.
    public void onChange(Runnable newListener) {
        listener = newListener;
    }

    /// Returns the next event, or null if there is none now.
    public synchronized @Nullable V2Event poll() {
        var event = queue.poll();
        if (event != null) {
            queuedBytes -= V2History.bytes(event);
        }
        return event;
    }

    /// Returns whether [#poll] will never return another event.
    public synchronized boolean isFinished() {
        return ended && queue.isEmpty();
    }

    /// Queues an event, and returns whether the watcher accepts more. The queue has the same bounds as the history,
    /// so it rarely holds an event that the history has dropped.
    boolean offer(V2Event event) {
        boolean wasEmpty;
        boolean acceptsMore;
        synchronized (this) {
            wasEmpty = queue.isEmpty();
            long bytes = V2History.bytes(event);
            boolean fits =
                    wasEmpty || (queue.size() < V2History.CAPACITY && queuedBytes + bytes <= V2History.MAX_BYTES);
            if (fits) {
                queue.add(event);
                queuedBytes += bytes;
            }
            acceptsMore = fits && stream;
            ended = !acceptsMore;
        }
        if (wasEmpty) {
            listener.run();
        }
        return acceptsMore;
    }

    void end() {
        synchronized (this) {
            ended = true;
        }
        listener.run();
    }

    /// Idempotent.
    @Override
    public void close() {
        synchronized (this) {
            if (ended) {
                return;
            }
        }
        unregister.accept(this);
    }
}
