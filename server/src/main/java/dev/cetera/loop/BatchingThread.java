package dev.cetera.loop;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// A daemon thread that works in batches and marks the end of each itself. Deferred actions run at the end of the
/// batch, or when another action is deferred a millisecond or more later.
///
/// Thread-safe: deferred actions may run on any thread.
public final class BatchingThread extends Thread implements BatchScope {
    private static final long MAX_DEFER_NANOS = 1_000_000;

    private final Consumer<BatchingThread> work;

    @GuardedBy("putOff")
    private final List<Runnable> putOff = new ArrayList<>();

    @GuardedBy("putOff")
    private long firstDeferredNanos;

    /// Confined to this thread.
    private boolean betweenBatches;

    /// Creates a thread that is not yet started.
    ///
    /// @param work the thread's body, which receives this thread; its last batch ends when it returns
    public BatchingThread(String name, Consumer<BatchingThread> work) {
        super(name);
        this.work = work;
        setDaemon(true);
    }

    @Override
    public void run() {
        try {
            work.accept(this);
        } finally {
            endRound();
        }
    }

    @Override
    public void atItsEnd(Runnable what) {
        synchronized (putOff) {
            if (putOff.isEmpty()) {
                firstDeferredNanos = System.nanoTime();
            }
            if (!putOff.contains(what)) {
                putOff.add(what);
            }
        }
        endLateRound();
    }

    @Override
    public boolean isBetweenBatches() {
        return betweenBatches;
    }

    /// Ends the current batch and runs the deferred actions, and those that they defer. Called from this thread's body.
    public void endRound() {
        betweenBatches = true;
        try {
            for (var actions = drainDeferred(0); !actions.isEmpty(); actions = drainDeferred(0)) {
                actions.forEach(Runnable::run);
            }
        } finally {
            betweenBatches = false;
        }
    }

    /// Runs the deferred actions if the oldest is overdue. Other threads call this periodically, because one item
    /// can occupy this thread for seconds and must not delay the actions deferred before it.
    void endLateRound() {
        drainDeferred(MAX_DEFER_NANOS).forEach(Runnable::run);
    }

    private List<Runnable> drainDeferred(long minAgeNanos) {
        synchronized (putOff) {
            if (putOff.isEmpty() || System.nanoTime() - firstDeferredNanos < minAgeNanos) {
                return List.of();
            }
            var actions = List.copyOf(putOff);
            putOff.clear();
            return actions;
        }
    }
}
