package dev.cetera.node.engine;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// Whether a member is stopping, and the actions that stop it. It is created before the components, which report
/// fatal errors to it. Thread-safe.
public final class Shutdown {
    private final Consumer<Throwable> onFatalError;
    private final List<Runnable> stopActions = new CopyOnWriteArrayList<>();
    private final List<Runnable> failureActions = new CopyOnWriteArrayList<>();
    private final AtomicBoolean failed = new AtomicBoolean();
    private volatile boolean stopping;

    /// Creates the state of a member that has not stopped.
    ///
    /// @param onFatalError notifies the member's owner of the first fatal error
    public Shutdown(Consumer<Throwable> onFatalError) {
        this.onFatalError = onFatalError;
    }

    /// Adds actions that fail pending requests, to be run in order.
    void onStop(Runnable... actions) {
        stopActions.addAll(List.of(actions));
    }

    /// Adds an action that runs after those of [#onStop], and only after a fatal error.
    void onFailure(Runnable action) {
        failureActions.add(action);
    }

    boolean isStopping() {
        return stopping;
    }

    boolean hasFailed() {
        return failed.get();
    }

    /// Stops the member after a fatal error. Nothing more is acknowledged, and file I/O ends with the current
    /// batches. The member's owner is notified once.
    public void fail(Throwable cause) {
        if (!failed.compareAndSet(false, true)) {
            return;
        }
        try {
            rejectRequests();
            failureActions.forEach(Runnable::run);
        } finally {
            onFatalError.accept(cause);
        }
    }

    /// Fails all pending and future requests.
    public void rejectRequests() {
        markStopping();
        stopActions.forEach(Runnable::run);
    }

    void markStopping() {
        stopping = true;
    }
}
