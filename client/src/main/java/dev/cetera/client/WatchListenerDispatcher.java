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

    void begin(Watcher started) {
        watcher = started;
        started.begin();
    }

    /// Schedules the delivery of one batch, or of the end of the watch.
    @Override
    public void run() {
        serial.execute(this::deliver);
    }

    private void deliver() {
        var from = watcher;
        if (from == null || from.released()) {
            return;
        }
        var batch = from.poll();
        var end = from.end();
        if (batch != null) {
            listener.onBatch(batch);
        } else if (end != null) {
            listener.onEnd(end);
        }
    }
}
