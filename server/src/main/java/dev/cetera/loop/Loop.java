package dev.cetera.loop;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A queue and the single thread that drains it. Everything enqueued while one batch is processed forms the next batch,
/// which is all that group commit needs.
///
/// The queue itself is unbounded. [dev.cetera.node.raft.PendingProposals] and [dev.cetera.node.raft.LinearizableReads]
/// bound what clients can add, and everything else is the result of work dispatched earlier.
///
/// Waking the thread costs more than a small batch does. A [#nonBlocking] loop therefore lets the producer process a
/// small batch itself, once its own batch has ended.
///
/// Thread-safe: any thread may call [#offer]. The handler runs on one thread at a time, and each batch happens before
/// the next. A simulation calls [#runBatch] instead of [#start].
public final class Loop<T> {
    /// The maximum batch size. Bounds the delay of the items queued behind a batch.
    private static final int MAX_BATCH = 8192;

    /// The largest batch that a producer processes itself. Under more load, the loop's thread works in parallel
    /// with the producers and forms larger batches.
    private static final int MAX_INLINE_BATCH = 8;

    /// Processes one batch. An exception is fatal to the member: the loop stops and reports it.
    @FunctionalInterface
    public interface BatchHandler<T> {
        void handle(List<T> batch) throws Exception;
    }

    private final String name;
    private final Consumer<Throwable> onFatal;

    /// The batch handler. Set once, before the loop runs.
    private BatchHandler<T> handler;

    private final Queue<T> queue = new ConcurrentLinkedQueue<>();
    private final Parker parker = new Parker();

    /// Held while a started loop processes a batch.
    private final ReentrantLock batchLock = new ReentrantLock();

    /// What a producer does at the end of its batch if the thread is parked. A single instance, so that a
    /// [BatchScope] can deduplicate it.
    private final Runnable dispatch;

    private volatile boolean stopped;
    private @Nullable BatchingThread thread;

    /// Creates a loop whose handler may block, and so runs only on the loop's thread.
    public Loop(String name, Consumer<Throwable> onFatal) {
        this(name, onFatal, false);
    }

    /// Creates a loop whose handler never blocks, and so may also run on the threads of its producers.
    public static <T> Loop<T> nonBlocking(String name, Consumer<Throwable> onFatal) {
        return new Loop<>(name, onFatal, true);
    }

    private Loop(String name, Consumer<Throwable> onFatal, boolean nonBlocking) {
        this.name = name;
        this.onFatal = onFatal;
        this.dispatch = nonBlocking ? this::runInlineOrWake : parker::unpark;
        this.handler = _ -> {
            throw new IllegalStateException("no handler is set for loop " + name);
        };
    }

    /// Sets the batch handler. Handlers refer to other loops, so all loops are created before any handler.
    public void setHandler(BatchHandler<T> batchHandler) {
        handler = batchHandler;
    }

    /// Enqueues an item without blocking. After [#stop] the item is dropped, as it would be in a crash.
    public void offer(T item) {
        if (!stopped) {
            queue.add(item);
            parker.unparkAfterBatch(dispatch);
        }
    }

    /// Enqueues an item like [#offer], but does not wake the thread. For items that can wait until other work
    /// arrives.
    public void offerWithoutWakeup(T item) {
        if (!stopped) {
            queue.add(item);
        }
    }

    /// Processes one batch of queued items without waiting for more.
    ///
    /// @return false if the queue was empty
    public boolean runBatch() throws Exception {
        var first = queue.poll();
        if (first == null) {
            return false;
        }
        var batch = new ArrayList<T>();
        for (var item = first; item != null; item = batch.size() < MAX_BATCH ? queue.poll() : null) {
            batch.add(item);
        }
        handler.handle(batch);
        return true;
    }

    public void start() {
        var loopThread = new BatchingThread(name, this::run);
        thread = loopThread;
        loopThread.start();
    }

    /// Runs overdue deferred actions. Called by the scheduler; see [BatchingThread#runOverdueActions].
    public void runOverdueActions() {
        var loopThread = thread;
        if (loopThread != null) {
            loopThread.runOverdueActions();
        }
    }

    /// Finishes the current batch, drops the remaining items and joins the thread. The thread is not interrupted,
    /// because that would close the file channels it is using.
    public void stop() throws InterruptedException {
        requestStop();
        var loopThread = thread;
        if (loopThread == null || loopThread == Thread.currentThread() || batchLock.isHeldByCurrentThread()) {
            return;
        }
        loopThread.join();
        batchLock.lockInterruptibly(); // a producer may be processing a batch
        batchLock.unlock();
    }

    /// Stops the loop without waiting. The thread exits after the current batch.
    public void requestStop() {
        stopped = true;
        parker.unpark();
    }

    public boolean hasQueuedItems() {
        return !queue.isEmpty();
    }

    private boolean isIdle() {
        return queue.isEmpty() && !stopped;
    }

    private void runInlineOrWake() {
        if (Thread.currentThread() instanceof BatchScope scope && scope.isBetweenBatches() && hasSmallBatch()) {
            runInline();
        }
        if (!queue.isEmpty()) {
            parker.unpark();
        }
    }

    private boolean hasSmallBatch() {
        int count = 0;
        for (var _ : queue) {
            if (++count > MAX_INLINE_BATCH) {
                return false;
            }
        }
        return count > 0;
    }

    /// Processes one batch on the calling thread, unless a batch is in progress.
    private void runInline() {
        if (batchLock.isHeldByCurrentThread() || !batchLock.tryLock()) {
            return;
        }
        try {
            var _ = !stopped && runBatch();
        } catch (Throwable failure) {
            requestStop();
            onFatal.accept(failure);
        } finally {
            batchLock.unlock();
        }
    }

    /// Processes batches until stopped, and runs the deferred actions after each.
    private void run(BatchingThread worker) {
        try {
            while (!stopped) {
                boolean ranBatch;
                batchLock.lock();
                try {
                    ranBatch = !stopped && runBatch();
                } catch (Throwable failure) {
                    stopped = true; // before a producer can take the lock
                    throw failure;
                } finally {
                    batchLock.unlock();
                }
                worker.endBatch();
                if (!ranBatch) {
                    parker.park(this::isIdle, Long.MAX_VALUE);
                }
            }
        } catch (Throwable failure) {
            stopped = true;
            try {
                worker.endBatch();
            } finally {
                onFatal.accept(failure); // reported even if a deferred action throws
            }
        }
    }
}
