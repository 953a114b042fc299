package dev.cetera.client;

import org.jspecify.annotations.Nullable;

/// Delivers a watcher's batches to its listener. Each batch is a separate task, so that a busy watch shares the
/// executor fairly with others.
final class WatchListenerDispatcher implements Runnable {
    private final SerialExecutor serial;
    private final WatchListener listener;
    private volatile @Nullable Watcher watcher;

    WatchListenerDispatcher(SerialExecutor serial, WatchListener listener) {
        this.serial = serial;
        this.listener = listener;
    }

    void start(Watcher newWatcher) {
        watcher = newWatcher;
        newWatcher.start();
    }

    /// Schedules the delivery of one batch, or of the end of the watch.
    @Override
    public void run() {
        serial.execute(this::deliver);
    }

    private void deliver() {
        var currentWatcher = watcher;
        if (currentWatcher == null || currentWatcher.isReleased()) {
            return;
        }
        var batch = currentWatcher.poll();
        var endCause = currentWatcher.end();
        if (batch != null) {
            listener.onBatch(batch);
        } else if (endCause != null) {
            listener.onEnd(endCause);
        }
    }
}
