package dev.cetera.client;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// Runs tasks one at a time, in order. Each task sees the effects of earlier ones, so state that only its tasks touch
/// needs no lock. An exception from a task is logged, and the next task runs.
///
/// Tasks run in time slices ("turns") on a delegate executor, which may be the application's. A client thread submits
/// each turn, so no caller is delayed if the delegate blocks for capacity or runs tasks on the submitting thread. A
/// rejected turn runs on a client thread too, as does a turn that was dropped with the delegate's queue, when the next
/// task arrives.
final class SerialExecutor implements Executor {
    private static final System.Logger LOG = System.getLogger("dev.cetera.client");

    /// After so long a turn ends, since others may wait for the same thread.
    private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final Executor own;
    private final Executor given;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    /// Tasks that have not ended.
    private final AtomicInteger waiting = new AtomicInteger();
    /// Whether a turn is to begin. Invariant: then none is under way, and there are tasks for it.
    private final AtomicBoolean due = new AtomicBoolean();
    /// Made before it is needed, when there may be no memory for it: a turn that never begins holds up all tasks.
    private final Runnable next = this::begin;

    /// On the client's own threads.
    SerialExecutor(Executor own) {
        this(own, Runnable::run);
    }

    /// @param own has a thread for every task
    SerialExecutor(Executor own, Executor given) {
        this.own = own;
        this.given = given;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        if (waiting.getAndIncrement() == 0) {
            handOver();
        } else if (due.get() && mayHaveDropped()) {
            own.execute(this::turn);
        }
    }

    private void handOver() {
        due.set(true);
        own.execute(next);
    }

    private void begin() {
        try {
            given.execute(this::turn);
        } catch (Throwable e) {
            turn(); // refused
        }
        if (mayHaveDropped()) {
            turn();
        }
    }

    /// A pool that is shut down may drop what it is given, or has, without a word.
    private boolean mayHaveDropped() {
        return given instanceof ExecutorService pool && pool.isShutdown();
    }

    /// Whoever comes first has the turn that is due; there is nothing to do for others.
    private void turn() {
        if (!due.compareAndSet(true, false)) {
            return;
        }
        long began = System.nanoTime();
        do {
            run(tasks.remove());
            if (waiting.decrementAndGet() == 0) {
                return;
            }
        } while (System.nanoTime() - began < TURN_NANOS);
        handOver();
    }

    /// What a user's code throws is logged and goes no further, be it declared or not: other languages than Java
    /// don't ask for that.
    static void run(Runnable task) {
        try {
            task.run();
        } catch (Throwable e) {
            try {
                LOG.log(System.Logger.Level.ERROR, "uncaught exception in a callback", e);
            } catch (Throwable unsaid) {
                // There may be no memory to say it.
            }
        }
    }
}
