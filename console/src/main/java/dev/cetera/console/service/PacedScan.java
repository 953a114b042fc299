package dev.cetera.console.service;

import dev.cetera.client.Code;
import dev.cetera.client.EtcdException;
import dev.cetera.client.GetOption;
import dev.cetera.client.KeyValue;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Reads the keys of a [RangeCursor] with a bounded load on the cluster: one request is in flight, its response is
/// about 2 MiB at most, and the scan pauses after each request for as long as that took. Confined to one thread.
final class PacedScan {
    private static final int FIRST_BATCH_KEYS = 8;
    private static final int MAX_BATCH_KEYS = 500;
    private static final long BATCH_BYTES = 2 << 20;
    private static final Duration REPORT_INTERVAL = Duration.ofMillis(400);

    private final RangeCursor cursor;
    private final GetOption option;
    private long limit = FIRST_BATCH_KEYS;
    private long pauseNanos;
    private long lastReportNanos = System.nanoTime();

    PacedScan(RangeCursor cursor, GetOption option) {
        this.cursor = cursor;
        this.option = option;
    }

    /// Reads the next batch, which may be empty before the cursor is done.
    List<KeyValue> next() throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(pauseNanos);
        long start = System.nanoTime();
        try {
            var batch = cursor.next(option.withLimit(limit)).kvs();
            long maxSize = batch.stream().mapToLong(PacedScan::size).max().orElse(1);
            limit = Math.clamp(BATCH_BYTES / maxSize, 1, Math.min(2 * limit, MAX_BATCH_KEYS));
            return batch;
        } catch (EtcdException e) {
            if (e.code() != Code.RESOURCE_EXHAUSTED || limit == 1) {
                throw e;
            }
            limit = 1;
            return List.of();
        } finally {
            pauseNanos = System.nanoTime() - start;
        }
    }

    /// Returns true once per report interval. A failed report is how a scan detects that its page has canceled it.
    boolean isReportDue() {
        long now = System.nanoTime();
        boolean due = now - lastReportNanos > REPORT_INTERVAL.toNanos();
        if (due) {
            lastReportNanos = now;
        }
        return due;
    }

    static long size(KeyValue keyValue) {
        return (long) keyValue.key().length() + keyValue.value().length();
    }
}
