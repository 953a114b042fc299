package dev.cetera.node.runtime;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.node.ScanExecutor;
import dev.cetera.scan.ScanMeter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/// Runs scans in steps, a fixed number at a time, and gives each connection a step in turn.
///
/// A scan keeps its thread and its memory while it is paused, so it needs one of a few slots to go beyond its first
/// step. Without a slot, a restartable scan is aborted and waits for one. However many long scans there are, a short
/// one therefore waits for at most one step of each connection, and a very short one runs on the calling thread.
///
/// Thread-safe.
final class ScanScheduler implements ScanExecutor {
    /// The [work][ScanMeter] that is done on the calling thread: about 50 small keys.
    static final int INLINE_UNITS = 256;

    /// About a millisecond.
    static final int STEP_UNITS = 4096;

    /// Longer than the others, so that a page of a few thousand keys needs no slot.
    static final int FIRST_STEP_UNITS = 4 * STEP_UNITS;

    static final int SLOTS_PER_CONNECTION = 8;

    /// The slots that restartable scans may fill.
    static final int RESTARTABLE_SLOTS = 32;

    /// A scan that can neither restart nor get a slot continues without a pause.
    private static final int SLOTS = 64;

    private final Executor threads;
    private final int parallelism;
    private final int maxWaiting;

    /// The scans that wait for their first or next step.
    @GuardedBy("this")
    private final RoundRobinQueue<Scan> runnable = new RoundRobinQueue<>();

    @GuardedBy("this")
    private final RoundRobinQueue<Scan> awaitingSlot = new RoundRobinQueue<>();

    /// The connection of each scan that has a slot.
    @GuardedBy("this")
    private final List<Object> slots = new ArrayList<>();

    @GuardedBy("this")
    private int runningCount;

    /// @param threads must start each task at once, or reject it after a shutdown
    /// @param maxWaiting the number of waiting scans from which a connection can have only one
    ScanScheduler(Executor threads, int parallelism, int maxWaiting) {
        this.threads = threads;
        this.parallelism = parallelism;
        this.maxWaiting = maxWaiting;
    }

    @Override
    public void execute(Object connection, boolean restartable, Task task) {
        if (restartable && new InlineAttempt().completes(task)) {
            return;
        }
        var scan = new Scan(connection, restartable, task);
        synchronized (this) {
            if (runningCount < parallelism) {
                threads.execute(() -> runFrom(scan));
                runningCount++;
            } else if (runnable.size() + awaitingSlot.size() >= maxWaiting
                    && (runnable.contains(connection) || awaitingSlot.contains(connection))) {
                throw new RejectedExecutionException();
            } else {
                runnable.add(connection, scan);
            }
        }
    }

    private void runFrom(Scan first) {
        for (var scan = first; scan != null; scan = finish(scan)) {
            scan.remainingUnits = FIRST_STEP_UNITS;
            try {
                scan.task.run(scan);
            } catch (RuntimeException | Error e) {
                // The turn must pass on, or the member would have one worker less.
                var thread = Thread.currentThread();
                thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
            }
        }
    }

    /// Passes on the slot and the turn of a scan that has returned. Returns the scan that this thread starts next.
    private synchronized @Nullable Scan finish(Scan scan) {
        if (scan.hasSlot) {
            slots.remove(scan.connection);
        } else if (scan.aborted) {
            awaitingSlot.add(scan.connection, scan);
        }
        var admitted = slots.size() < RESTARTABLE_SLOTS ? awaitingSlot.poll(this::isBelowShare) : null;
        if (admitted != null) {
            takeSlot(admitted);
            runnable.add(admitted.connection, admitted);
        }
        var next = runnable.poll(_ -> true);
        if (next == null) {
            runningCount--;
        } else if (next.hasThread) {
            next.turn.release();
            return null;
        }
        return next;
    }

    private synchronized boolean isBelowShare(Object connection) {
        return Collections.frequency(slots, connection) < SLOTS_PER_CONNECTION;
    }

    private synchronized void takeSlot(Scan scan) {
        scan.hasSlot = true;
        slots.add(scan.connection);
    }

    /// Ends a step. Returns whether the scan has given up its turn.
    private synchronized boolean endStep(Scan scan) {
        if (!scan.hasSlot) {
            if (scan.restartable && (slots.size() >= RESTARTABLE_SLOTS || !isBelowShare(scan.connection))) {
                scan.aborted = true;
                throw new RestartException();
            }
            if (slots.size() >= SLOTS) {
                return false;
            }
            takeSlot(scan);
        }
        var next = runnable.poll(_ -> true);
        if (next == null) {
            return false;
        }
        if (next.hasThread) {
            next.turn.release();
        } else {
            try {
                threads.execute(() -> runFrom(next));
            } catch (RejectedExecutionException _) {
                runnable.add(next.connection, next); // after a shutdown, the existing threads drain the queue
                return false;
            }
        }
        scan.hasThread = true;
        runnable.add(scan.connection, scan);
        return true;
    }

    private final class Scan implements ScanMeter.Listener {
        final Object connection;
        final boolean restartable;
        final Task task;
        final Semaphore turn = new Semaphore(0);

        /// Confined to the scan's thread.
        int remainingUnits;

        // Guarded by the scheduler
        boolean hasSlot;
        boolean hasThread;
        boolean aborted;

        Scan(Object connection, boolean restartable, Task task) {
            this.connection = connection;
            this.restartable = restartable;
            this.task = task;
        }

        @Override
        public void onWork(int units) {
            remainingUnits -= units;
            if (remainingUnits <= 0) {
                remainingUnits = STEP_UNITS;
                if (endStep(this)) {
                    turn.acquireUninterruptibly();
                }
            }
        }
    }

    private static final class InlineAttempt implements ScanMeter.Listener {
        private int remainingUnits = INLINE_UNITS;

        boolean completes(Task task) {
            task.run(this);
            return remainingUnits >= 0;
        }

        @Override
        public void onWork(int units) {
            remainingUnits -= units;
            if (remainingUnits < 0) {
                throw new RestartException();
            }
        }
    }
}
