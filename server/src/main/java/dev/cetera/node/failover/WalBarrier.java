package dev.cetera.node.failover;

import dev.cetera.schema.Backend;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/// Keeps the backend, and every file that follows one of its commits, from getting ahead of the WAL while entries are
/// applied early. Guarded by its own lock.
public final class WalBarrier implements Backend.CommitBarrier {
    /// No entry after this index has been delivered before it was durable.
    private long earlyIndex;

    private long durableIndex;
    private boolean isDraining;
    private boolean isAborted;
    private volatile @Nullable Callable<?> step;

    /// Returns the index up to which entries may be applied early: `commitIndex`, unless the member is stopping.
    synchronized long reserve(long commitIndex) {
        if (!isDraining) {
            earlyIndex = commitIndex;
        }
        return earlyIndex;
    }

    /// Records the index up to which raft's current log is durable. It falls when entries are overwritten.
    synchronized void setDurable(long index) {
        boolean mayHaveWaiters = durableIndex < earlyIndex;
        durableIndex = index;
        if (mayHaveWaiters) {
            notifyAll();
        }
    }

    /// Returns whether an entry up to `index` may have been applied although it is not in the WAL.
    public synchronized boolean isAhead(long index) {
        return Math.min(index, earlyIndex) > durableIndex;
    }

    @Override
    public void await(long index) throws IOException {
        var currentStep = step;
        while (currentStep != null && isAhead(index)) {
            try {
                currentStep.call();
            } catch (Exception e) {
                throw new IOException("cannot write the WAL", e);
            }
        }
        awaitDurable(index);
    }

    private synchronized void awaitDurable(long index) throws IOException {
        while (isAhead(index)) {
            if (isAborted) {
                throw new IOException("the member has failed before it wrote entry " + index + " to its WAL");
            }
            try {
                wait();
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException();
            }
        }
    }

    /// Ends early applying, and waits until the WAL has caught up or the member has failed. The loops must be running.
    public synchronized void drain() {
        isDraining = true;
        boolean interrupted = false;
        while (isAhead(Long.MAX_VALUE) && !isAborted) {
            try {
                wait();
            } catch (InterruptedException _) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /// Fails the commits that wait, because the WAL is no longer written.
    public synchronized void abort() {
        isAborted = true;
        notifyAll();
    }

    /// For an owner that runs all loops on one thread: `walStep` is repeated instead of waiting.
    public void waitByRunning(Callable<?> walStep) {
        step = walStep;
    }
}
