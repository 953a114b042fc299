package dev.cetera.logs;

import dev.cetera.logs.Logs.Format;
import java.io.IOException;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.logging.Handler;
import java.util.logging.LogRecord;

/// Writes records on a dedicated "log" thread, so that a slow terminal or a full pipe never blocks the caller. When the
/// queue is full, records are dropped, and their number is reported with the next line written. Thread-safe.
final class LineWriter extends Handler {
    /// The queue capacity. It absorbs the burst of a startup or an election, and takes under a megabyte at 100
    /// bytes a line.
    private static final int QUEUE_CAPACITY = 8192;

    /// A placeholder origin for records whose format does not show the caller.
    private final Throwable noOrigin = new Throwable();

    private sealed interface Item {
        record Line(LogRecord record, Throwable origin) implements Item {}

        record Flush(CountDownLatch flushed) implements Item {}
    }

    private final List<LogOutput> outputs;
    private final LineFormat textFormat;
    private final StructuredFormat structuredFormat = new StructuredFormat(ZoneId.systemDefault());
    private final BlockingQueue<Item> queue = new ArrayBlockingQueue<>(QUEUE_CAPACITY);
    private final LongAdder droppedLines = new LongAdder();
    private final CountDownLatch formatDecided = new CountDownLatch(1);
    /// The outputs whose last write failed. Confined to the "log" thread.
    private final Set<LogOutput> failingOutputs = new HashSet<>();
    private final Thread thread;
    private volatile Format format;

    /// Starts the thread.
    ///
    /// @param maxHold how long lines wait for the first call of [#setFormat] or [#flush]
    LineWriter(List<LogOutput> outputs, LineFormat textFormat, Format format, Duration maxHold) {
        noOrigin.setStackTrace(new StackTraceElement[0]);
        this.outputs = List.copyOf(outputs);
        this.textFormat = textFormat;
        this.format = format;
        this.thread = Thread.ofPlatform().name("log").daemon(true).start(() -> run(maxHold));
    }

    /// Sets the format of all lines that have not been written yet.
    void setFormat(Format newFormat) {
        format = newFormat;
        formatDecided.countDown();
    }

    @Override
    public void publish(LogRecord record) {
        if (!isLoggable(record)) {
            return;
        }
        var origin = format == Format.TEXT && formatDecided.getCount() == 0 ? noOrigin : new Throwable();
        if (!queue.offer(new Item.Line(record, origin))) {
            droppedLines.increment();
        }
    }

    /// Waits up to two seconds for all earlier records to be written.
    @Override
    public void flush() {
        if (Thread.currentThread() == thread) {
            return;
        }
        formatDecided.countDown();
        var flushed = new CountDownLatch(1);
        try {
            if (queue.offer(new Item.Flush(flushed), 1, TimeUnit.SECONDS)) {
                boolean _ = flushed.await(1, TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        flush();
    }

    private void run(Duration maxHold) {
        try {
            boolean _ = formatDecided.await(maxHold.toNanos(), TimeUnit.NANOSECONDS);
            formatDecided.countDown();
            while (true) {
                var batch = new ArrayList<Item>();
                batch.add(queue.take());
                queue.drainTo(batch);
                write(batch);
            }
        } catch (InterruptedException _) {
            // This thread is interrupted only when the process exits.
        }
    }

    private void write(List<Item> batch) {
        var lines = new ArrayList<LogOutput.Line>();
        var flushes = new ArrayList<CountDownLatch>();
        for (var item : batch) {
            switch (item) {
                case Item.Line(var record, var origin) -> lines.add(line(record, origin));
                case Item.Flush(var flushed) -> flushes.add(flushed);
            }
        }
        long droppedCount = droppedLines.sumThenReset();
        if (droppedCount > 0) {
            lines.add(warning(droppedCount + " log lines were dropped because the output is too slow"));
        }
        if (!lines.isEmpty()) {
            outputs.forEach(output -> write(output, lines));
        }
        flushes.forEach(CountDownLatch::countDown);
    }

    /// Writes to one output, dropping the lines if that fails. As in zap, the failure is reported on standard
    /// error, here only once until the output recovers.
    private void write(LogOutput output, List<LogOutput.Line> lines) {
        try {
            output.write(lines);
            failingOutputs.remove(output);
        } catch (IOException e) {
            if (failingOutputs.add(output)) {
                System.err.print(warning("failed to write the log (" + e.getMessage() + ")")
                        .text());
            }
        }
    }

    private LogOutput.Line warning(String message) {
        var record = new LogRecord(LogLevel.WARNING.level(), message);
        record.setLoggerName("log");
        return line(record, noOrigin);
    }

    private LogOutput.Line line(LogRecord record, Throwable origin) {
        int priority = LogLevel.of(record.getLevel().intValue()).priority();
        return new LogOutput.Line(
                priority,
                switch (format) {
                    case TEXT -> textFormat.format(record);
                    case JSON -> textFormat.withPriority(priority, structuredFormat.json(record, origin));
                    case CONSOLE -> textFormat.withPriority(priority, structuredFormat.console(record, origin));
                });
    }
}
