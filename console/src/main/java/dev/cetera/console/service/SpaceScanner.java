package dev.cetera.console.service;

import dev.cetera.client.Code;
import dev.cetera.client.EtcdException;
import dev.cetera.client.GetOption;
import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.console.service.ConsoleException.Reason;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// Reads all keys and values of a prefix to find out where the space goes.
///
/// The load on the cluster is bounded: one scan runs at a time, with one request in flight, and pauses after each
/// request for as long as that took. It reads current values, so a compaction cannot end it. Thread-safe.
public final class SpaceScanner {
    private static final int FIRST_BATCH_KEYS = 8;
    private static final int MAX_BATCH_KEYS = 500;
    private static final long BATCH_BYTES = 2 << 20;
    private static final Duration REPORT_INTERVAL = Duration.ofMillis(400);
    /// An abandoned scan needs a moment to notice that its page is gone.
    private static final Duration QUEUE_TIME = Duration.ofSeconds(10);

    private final KV kv;
    private final Semaphore running = new Semaphore(1, true);

    /// The result so far.
    ///
    /// @param expectedKeys the number of keys when the scan began
    public record Progress(PrefixUsage.Node usage, long expectedKeys, boolean done) {}

    public SpaceScanner(KV kv) {
        this.kv = kv;
    }

    /// Sends [Progress] until the scan is done or the sink fails.
    public void scan(Key prefix, Sink sink) throws IOException, InterruptedException {
        if (!running.tryAcquire(QUEUE_TIME.toMillis(), TimeUnit.MILLISECONDS)) {
            throw new ConsoleException(Reason.BUSY, "another page is scanning the store");
        }
        try {
            scanExclusively(prefix, sink);
        } finally {
            running.release();
        }
    }

    private void scanExclusively(Key prefix, Sink sink) throws IOException, InterruptedException {
        long expected = new KeyTree(kv).count(prefix, 0).keys();
        var usage = new PrefixUsage(prefix);
        var cursor = new RangeCursor(kv, prefix, Key.EMPTY);
        long limit = FIRST_BATCH_KEYS;
        long reported = System.nanoTime();
        while (!cursor.isDone()) {
            long start = System.nanoTime();
            limit = readBatch(cursor, limit, usage);
            long end = System.nanoTime();
            if (end - reported > REPORT_INTERVAL.toNanos()) {
                sink.send(new Progress(usage.snapshot(), expected, false));
                reported = end;
            }
            TimeUnit.NANOSECONDS.sleep(end - start);
        }
        sink.send(new Progress(usage.snapshot(), expected, true));
    }

    /// Returns the limit for the next batch, from the largest value of this one.
    private static long readBatch(RangeCursor cursor, long limit, PrefixUsage usage) {
        long largest = 1;
        try {
            for (var each : cursor.next(GetOption.DEFAULTS.withSerializable().withLimit(limit))
                    .kvs()) {
                long size = (long) each.key().length() + each.value().length();
                usage.add(each.key(), size);
                largest = Math.max(largest, size);
            }
        } catch (EtcdException e) {
            if (e.code() != Code.RESOURCE_EXHAUSTED || limit == 1) {
                throw e;
            }
            return 1;
        }
        usage.prune();
        return Math.clamp(BATCH_BYTES / largest, 1, Math.min(2 * limit, MAX_BATCH_KEYS));
    }
}
