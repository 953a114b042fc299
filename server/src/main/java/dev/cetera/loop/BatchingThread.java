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

    private final Consumer<BatchingThread> body;

    @GuardedBy("deferred")
    private final List<Runnable> deferred = new ArrayList<>();

    @GuardedBy("deferred")
    private long firstDeferredNanos;

    /// Confined to this thread.
    private boolean betweenBatches;

    /// Creates a thread that is not yet started.
    ///
    /// @param body the thread's body, which receives this thread; its last batch ends when it returns
    public BatchingThread(String name, Consumer<BatchingThread> body) {
        super(name);
        this.body = body;
        setDaemon(true);
    }

    @Override
    public void run() {
        try {
            body.accept(this);
        } finally {
            endBatch();
        }
    }

    @Override
    public void deferToBatchEnd(Runnable action) {
        synchronized (deferred) {
            if (deferred.isEmpty()) {
                firstDeferredNanos = System.nanoTime();
            }
            if (!deferred.contains(action)) {
                deferred.add(action);
            }
        }
        runOverdueActions();
    }

    @Override
    public boolean isBetweenBatches() {
        return betweenBatches;
    }

    /// Ends the current batch and runs the deferred actions, and those that they defer. Called from this thread's body.
    public void endBatch() {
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
    void runOverdueActions() {
        drainDeferred(MAX_DEFER_NANOS).forEach(Runnable::run);
    }

    private List<Runnable> drainDeferred(long minAgeNanos) {
        synchronized (deferred) {
            if (deferred.isEmpty() || System.nanoTime() - firstDeferredNanos < minAgeNanos) {
                return List.of();
            }
            var actions = List.copyOf(deferred);
            deferred.clear();
            return actions;
        }
    }
}
