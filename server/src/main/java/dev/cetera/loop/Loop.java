package dev.cetera.loop;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A queue and the single thread that drains it. Everything enqueued while one batch is processed forms the next batch,
/// which is all that group commit needs.
///
/// The queue itself is unbounded. [dev.cetera.node.raft.PendingProposals] and [dev.cetera.node.raft.LinearizableReads]
/// bound what clients can add, and everything else is the result of work dispatched earlier.
///
/// Thread-safe: any thread may call [#offer]. The handler runs on one thread only: the loop's own after [#start], or
/// the caller of [#turn] in a simulation, never both.
public final class Loop<T> {
    /// The longest batch handed over at once; keeps one turn short enough for what waits behind it.
    private static final int MAX_BATCH = 8192;

    /// Works one batch off. What it throws is fatal to the member: the loop stops and reports it.
    @FunctionalInterface
    public interface Work<T> {
        void on(List<T> batch) throws Exception;
    }

    private final String name;
    private final Consumer<Throwable> fatal;

    /// Set once, before anything turns.
    private Work<T> work;

    private final Queue<T> inbox = new ConcurrentLinkedQueue<>();
    private final Parker parker = new Parker();
    private volatile boolean stopped;
    private @Nullable BatchingThread thread;

    public Loop(String name, Consumer<Throwable> fatal) {
        this.name = name;
        this.fatal = fatal;
        this.work = _ -> {
            throw new IllegalStateException("no handler is set for loop " + name);
        };
    }

    /// Says what its work is. Loops know each other, so they are there before their work is.
    public void does(Work<T> what) {
        work = what;
    }

    /// Never blocks. After [#stop] it is dropped, as it would be by a crash.
    public void offer(T item) {
        if (!stopped) {
            inbox.add(item);
            parker.endSoon();
        }
    }

    /// As [#offer], but wakes nobody: for what may wait until there is something else to do.
    public void mention(T item) {
        if (!stopped) {
            inbox.add(item);
        }
    }

    /// Works off what has gathered, without waiting.
    ///
    /// @return false when there was nothing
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

    /// For the clock: see [BatchingThread#endLateRound].
    public void endLateRound() {
        var running = thread;
        if (running != null) {
            running.endLateRound();
        }
    }

    /// Lets the batch at hand end, drops the rest and waits for the thread to be gone. No interrupt: that
    /// would close the files which the thread is using.
    public void stop() throws InterruptedException {
        abandon();
        var running = thread;
        if (running != null && running != Thread.currentThread()) {
            running.join();
        }
    }

    /// Works off no further batch, and returns at once; the thread ends with the batch at hand.
    public void abandon() {
        stopped = true;
        parker.end();
    }

    private boolean isIdle() {
        return inbox.isEmpty() && !stopped;
    }

    /// A batch is a round.
    private void run(BatchingThread worker) {
        try {
            while (!stopped) {
                boolean worked = turn();
                worker.endRound();
                if (!worked) {
                    parker.take(this::isIdle, Long.MAX_VALUE);
                }
            }
        } catch (Throwable broken) {
            stopped = true;
            try {
                worker.endRound();
            } finally {
                fatal.accept(broken); // whatever becomes of what was put off
            }
        }
    }
}
