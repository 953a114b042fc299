package dev.cetera.logs;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/// Buffers the first records of a process until its log has a format and outputs. Thread-safe.
final class EarlyRecords extends Handler {
    private static final int CAPACITY = 100;

    private final BlockingQueue<LogRecord> records = new ArrayBlockingQueue<>(CAPACITY);

    @Override
    public void publish(LogRecord record) {
        boolean _ = records.offer(record);
    }

    /// Logs the records again, subject to the present levels of their loggers.
    void replay() {
        for (var record = records.poll(); record != null; record = records.poll()) {
            var name = record.getLoggerName();
            Logger.getLogger(name == null ? "" : name).log(record);
        }
    }

    @Override
    public void flush() {
        // Only replay writes.
    }

    @Override
    public void close() {
        // The log manager closes the handler before the replay.
    }
}
