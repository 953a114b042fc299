package dev.cetera.audit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogLevel;
import dev.cetera.logs.LogOutput;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// Writes lines in batches on the "audit" thread. Lines that find the buffer full or the output failing are dropped and
/// counted, and a later line gives their number. Thread-safe; [#accept] never waits for the output.
public final class AuditWriter implements Consumer<String>, AutoCloseable {
    /// The size of the lines that are queued or being written.
    static final int MAX_BUFFERED_CHARS = 4 << 20;

    private static final Log LOG = Log.of("audit");
    private static final int CHUNK_CHARS = 64 << 10;
    private static final long BATCH_MILLIS = 50;

    private final LogOutput output;
    private final AtomicLong writtenLines = new AtomicLong();
    private final AtomicLong droppedLines = new AtomicLong();
    private final Thread thread;

    @GuardedBy("this")
    private List<String> queue = new ArrayList<>();

    @GuardedBy("this")
    private int bufferedChars;

    @GuardedBy("this")
    private boolean closed;

    // Confined to the thread

    private long reportedDrops;
    private boolean isOutputFailing;

    public AuditWriter(LogOutput output) {
        this.output = output;
        this.thread = Thread.ofPlatform().daemon().name("audit").start(this::run);
    }

    public long writtenLines() {
        return writtenLines.get();
    }

    public long droppedLines() {
        return droppedLines.get();
    }

    @Override
    public synchronized void accept(String line) {
        if (closed || bufferedChars + line.length() > MAX_BUFFERED_CHARS) {
            droppedLines.incrementAndGet();
            return;
        }
        bufferedChars += line.length();
        queue.add(line);
        if (queue.size() == 1) {
            notifyAll();
        }
    }

    private void run() {
        try (output) {
            for (var batch = takeBatch(); !batch.isEmpty(); batch = takeBatch()) {
                write(batch);
            }
        } catch (IOException e) {
            LOG.error("cannot close the audit log: " + e.getMessage());
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /// Returns the next batch, which is empty only after [#close].
    @SuppressWarnings("WaitNotInLoop") // the second wait only lets a batch grow, and may end early
    private synchronized List<String> takeBatch() throws InterruptedException {
        while (queue.isEmpty() && !closed) {
            wait();
        }
        if (!closed) {
            wait(BATCH_MILLIS);
        }
        var batch = queue;
        queue = new ArrayList<>();
        return batch;
    }

    private void write(List<String> batch) {
        var chunk = new StringBuilder();
        int lineCount = 0;
        for (int i = 0; i < batch.size(); i++) {
            chunk.append(batch.get(i));
            lineCount++;
            if (chunk.length() >= CHUNK_CHARS || i == batch.size() - 1) {
                write(chunk.toString(), lineCount);
                synchronized (this) {
                    bufferedChars -= chunk.length();
                }
                chunk.setLength(0);
                lineCount = 0;
            }
        }
    }

    private void write(String chunk, int lineCount) {
        long unreportedDrops = droppedLines.get() - reportedDrops;
        var text = unreportedDrops == 0
                ? chunk
                : new AuditLine(Instant.now())
                                .literal("dropped_lines", unreportedDrops)
                                .end()
                        + chunk;
        try {
            // A failed write may have left a partial line.
            output.write(List.of(new LogOutput.Line(LogLevel.INFO.priority(), isOutputFailing ? "\n" + text : text)));
            writtenLines.addAndGet(lineCount);
            reportedDrops += unreportedDrops;
            isOutputFailing = false;
        } catch (IOException e) {
            droppedLines.addAndGet(lineCount);
            if (!isOutputFailing) {
                LOG.error("cannot write the audit log: " + e.getMessage() + "; lines are dropped");
            }
            isOutputFailing = true;
        }
    }

    /// Writes the queued lines and closes the output, but waits at most two seconds for that.
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
            notifyAll();
        }
        try {
            boolean _ = thread.join(Duration.ofSeconds(2));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
