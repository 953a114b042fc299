package dev.cetera.client;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// Runs tasks one at a time, in order, each seeing what those before it did: what is only touched by its tasks
/// needs no lock. A task that throws is logged, the next one runs.
///
/// They run in turns, on an executor that may be the application's. It is a thread of the client's own that hands
/// each turn over, so it holds up nobody if the executor makes it wait for room, or do the tasks itself. A turn
/// that is refused runs there too, as does one that was dropped with the executor's queue, when the next task
/// comes.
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
                LOG.log(System.Logger.Level.ERROR, "a listener failed", e);
            } catch (Throwable unsaid) {
                // There may be no memory to say it.
            }
        }
    }
}
