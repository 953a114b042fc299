package dev.cetera.lab.sim.event;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.AbstractOwnableSynchronizer;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// Runs a member's work on a separate thread, as a real process would, but in an order that the seed determines: the
/// thread advances only while the simulation waits for it, from one disk operation to the next.
///
/// If the simulation thread blocks on a lock that the work holds, the work advances on its own until it releases the
/// lock, as with two real threads. Only one of the two threads runs at a time, and which one does not depend on their
/// speed.
public final class SimThread {
    /// The name of every worker thread.
    public static final String NAME = "strand";

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    /// The default interval at which the worker polls whether the simulation thread is blocked on a lock.
    private static final long POLL_NANOS = 20_000;

    private static final class Worker extends Thread {
        private final SimThread simThread;

        Worker(SimThread simThread, Runnable work) {
            super(work, NAME);
            this.simThread = simThread;
            setDaemon(true);
        }
    }

    private final Thread simulation = Thread.currentThread();
    private final Worker worker;
    private final long pollNanos;

    /// Whether it is the worker's turn. The simulation thread sets it, and the worker clears it.
    private volatile boolean workerRunning;

    private volatile boolean finished;
    private volatile boolean isFinishing;
    private volatile @Nullable Throwable failure;
    private boolean started;

    /// Whether the worker ignores yield points. Confined to the worker.
    private boolean isAtomic;

    /// Whether the worker is running out of turn to release a lock. Confined to the worker.
    private boolean runningUnscheduled;

    /// How often the simulation thread waited for a lock that the worker held.
    private int lockWaits;

    public SimThread(Runnable work) {
        this(work, POLL_NANOS);
    }

    public SimThread(Runnable work, long pollNanos) {
        this.pollNanos = pollNanos;
        worker = new Worker(this, () -> run(work));
    }

    private void run(Runnable work) {
        try {
            work.run();
        } catch (Throwable error) {
            failure = error;
        } finally {
            awaitResume();
            finished = true;
            workerRunning = false;
            LockSupport.unpark(simulation);
        }
    }

    /// Marks a yield point before a visible effect. A worker thread waits here for its turn; other threads
    /// continue.
    public static void yieldPoint() {
        if (Thread.currentThread() instanceof Worker worker && !worker.simThread.isAtomic) {
            worker.simThread.pause();
        }
    }

    /// Ends a worker's turn while it waits for something else. Returns false if the simulation thread cannot go on
    /// without the caller.
    public static boolean tryWait() {
        if (!(Thread.currentThread() instanceof Worker worker) || worker.simThread.isFinishing) {
            return false;
        }
        worker.simThread.pause();
        return !worker.simThread.runningUnscheduled;
    }

    /// Runs a step without yielding, as the simulation thread would.
    public static boolean atomically(Callable<Boolean> step) throws Exception {
        if (!(Thread.currentThread() instanceof Worker worker)) {
            return step.call();
        }
        worker.simThread.isAtomic = true;
        try {
            return step.call();
        } finally {
            worker.simThread.isAtomic = false;
        }
    }

    private void pause() {
        // A worker that runs out of turn has no turn to give back, and its next turn may already have begun.
        if (workerRunning && !runningUnscheduled) {
            workerRunning = false;
            LockSupport.unpark(simulation);
        }
        runningUnscheduled = awaitResume();
        if (runningUnscheduled) {
            lockWaits++;
        }
    }

    /// Waits for the worker's turn.
    ///
    /// @return true if the worker must run out of turn because the simulation thread is blocked on its lock
    private boolean awaitResume() {
        while (!workerRunning) {
            LockSupport.parkNanos(this, pollNanos);
            if (!workerRunning && isSimulationBlocked() && isSimulationBlockedOnWorker()) {
                return true;
            }
        }
        return false;
    }

    /// Checks cheaply whether the simulation thread is blocked. May still return true just after the lock was
    /// released.
    private boolean isSimulationBlocked() {
        return LockSupport.getBlocker(simulation) instanceof AbstractOwnableSynchronizer
                || simulation.getState() == Thread.State.BLOCKED;
    }

    private boolean isSimulationBlockedOnWorker() {
        var info = THREADS.getThreadInfo(simulation.threadId());
        return info != null && info.getLockOwnerId() == worker.threadId();
    }

    // Called on the simulation thread

    /// Runs the worker up to its next yield point.
    ///
    /// @return false if the work has finished
    /// @throws Exception if the work threw it
    public boolean step() throws Exception {
        resumeWorker();
        return switch (finished ? failure : null) {
            case null -> !finished;
            case Exception exception -> throw exception;
            case Error error -> throw error;
            case Throwable other -> throw new IllegalStateException(other);
        };
    }

    private void resumeWorker() {
        if (finished) {
            return;
        }
        workerRunning = true;
        if (started) {
            LockSupport.unpark(worker);
        } else {
            started = true;
            worker.start();
        }
        while (workerRunning) {
            LockSupport.park(this);
        }
    }

    /// Runs the work to completion, which is quick once its disk is powered off.
    public void finish() {
        isFinishing = true;
        while (started && !finished) {
            resumeWorker();
        }
    }

    public int lockWaits() {
        return lockWaits;
    }
}
