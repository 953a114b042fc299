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
/// the next. A simulation calls [#turn] instead of [#start].
public final class Loop<T> {
    /// The maximum batch size. Bounds the delay of the items queued behind a batch.
    private static final int MAX_BATCH = 8192;

    /// The largest batch that a producer processes itself. Under more load, the loop's thread works in parallel with
    /// the producers and forms larger batches.
    private static final int MAX_INLINE_BATCH = 8;

    /// Processes one batch. An exception is fatal to the member: the loop stops and reports it.
    @FunctionalInterface
    public interface Work<T> {
        void on(List<T> batch) throws Exception;
    }

    private final String name;
    private final Consumer<Throwable> fatal;

    /// The batch handler. Set once, before the loop runs.
    private Work<T> work;

    private final Queue<T> inbox = new ConcurrentLinkedQueue<>();
    private final Parker parker = new Parker();

    /// Held while a started loop processes a batch.
    private final ReentrantLock running = new ReentrantLock();

    /// What a producer does at the end of its batch if the thread is parked. A single instance, so that a [BatchScope]
    /// can deduplicate it.
    private final Runnable dispatch;

    private volatile boolean stopped;
    private @Nullable BatchingThread thread;

    /// Creates a loop whose handler may block, and so runs only on the loop's thread.
    public Loop(String name, Consumer<Throwable> fatal) {
        this(name, fatal, false);
    }

    /// Creates a loop whose handler never blocks, and so may also run on the threads of its producers.
    public static <T> Loop<T> nonBlocking(String name, Consumer<Throwable> fatal) {
        return new Loop<>(name, fatal, true);
    }

    private Loop(String name, Consumer<Throwable> fatal, boolean nonBlocking) {
        this.name = name;
        this.fatal = fatal;
        this.dispatch = nonBlocking ? this::runInlineOrWake : parker::end;
        this.work = _ -> {
            throw new IllegalStateException("no handler is set for loop " + name);
        };
    }

    /// Sets the batch handler. Handlers refer to other loops, so all loops are created before any handler.
    public void does(Work<T> what) {
        work = what;
    }

    /// Enqueues an item without blocking. After [#stop] the item is dropped, as it would be in a crash.
    public void offer(T item) {
        if (!stopped) {
            inbox.add(item);
            parker.endSoon(dispatch);
        }
    }

    /// Enqueues an item like [#offer], but does not wake the thread. For items that can wait until other work arrives.
    public void mention(T item) {
        if (!stopped) {
            inbox.add(item);
        }
    }

    /// Processes one batch of queued items without waiting for more.
    ///
    /// @return false if the queue was empty
    public boolean turn() throws Exception {
        var first = inbox.poll();
        if (first == null) {
            return false;
        }
        var batch = new ArrayList<T>();
        for (var item = first; item != null; item = batch.size() < MAX_BATCH ? inbox.poll() : null) {
            batch.add(item);
        }
        work.on(batch);
        return true;
    }

    public void start() {
        var started = new BatchingThread(name, this::run);
        thread = started;
        started.start();
    }

    /// Runs overdue deferred actions. Called by the scheduler; see [BatchingThread#endLateRound].
    public void endLateRound() {
        var started = thread;
        if (started != null) {
            started.endLateRound();
        }
    }

    /// Finishes the current batch, drops the remaining items and joins the thread. The thread is not interrupted,
    /// because that would close the file channels it is using.
    public void stop() throws InterruptedException {
        abandon();
        var started = thread;
        if (started == null || started == Thread.currentThread() || running.isHeldByCurrentThread()) {
            return;
        }
        started.join();
        running.lockInterruptibly(); // a producer may be processing a batch
        running.unlock();
    }

    /// Stops the loop without waiting. The thread exits after the current batch.
    public void abandon() {
        stopped = true;
        parker.end();
    }

    private boolean isIdle() {
        return inbox.isEmpty() && !stopped;
    }

    private void runInlineOrWake() {
        if (Thread.currentThread() instanceof BatchScope scope && scope.isBetweenBatches() && hasSmallBatch()) {
            runInline();
        }
        if (!inbox.isEmpty()) {
            parker.end();
        }
    }

    private boolean hasSmallBatch() {
        int count = 0;
        for (var _ : inbox) {
            if (++count > MAX_INLINE_BATCH) {
                return false;
            }
        }
        return count > 0;
    }

    /// Processes one batch on the calling thread, unless a batch is in progress.
    private void runInline() {
        if (running.isHeldByCurrentThread() || !running.tryLock()) {
            return;
        }
        try {
            var _ = !stopped && turn();
        } catch (Throwable failure) {
            abandon();
            fatal.accept(failure);
        } finally {
            running.unlock();
        }
    }

    /// Processes batches until stopped, and runs the deferred actions after each.
    private void run(BatchingThread worker) {
        try {
            while (!stopped) {
                boolean worked;
                running.lock();
                try {
                    worked = !stopped && turn();
                } catch (Throwable failure) {
                    stopped = true; // before a producer can take the lock
                    throw failure;
                } finally {
                    running.unlock();
                }
                worker.endRound();
                if (!worked) {
                    parker.take(this::isIdle, Long.MAX_VALUE);
                }
            }
        } catch (Throwable failure) {
            stopped = true;
            try {
                worker.endRound();
            } finally {
                fatal.accept(failure); // reported even if a deferred action throws
            }
        }
    }
}
