package dev.cetera.console.service;

import dev.cetera.client.GetOption;
import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.console.service.ConsoleException.Reason;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// Reads all keys and values of a prefix to compute the space used by each folder.
///
/// Only one [PacedScan] runs at a time. It reads current values, so a compaction cannot make it fail. Thread-safe.
public final class SpaceScanner {
    /// How long a scan waits for the previous one, which detects a closed page only at its next progress report.
    private static final Duration QUEUE_TIMEOUT = Duration.ofSeconds(10);

    private final KV kv;
    private final Semaphore permit = new Semaphore(1, true);

    /// The result so far.
    ///
    /// @param expectedKeys the number of keys when the scan began
    public record Progress(PrefixUsage.Node usage, long expectedKeys, boolean done) {}

    public SpaceScanner(KV kv) {
        this.kv = kv;
    }

    /// Sends [Progress] until the scan is done or the sink fails.
    public void scan(KeyScope scope, Key prefix, Sink sink) throws IOException, InterruptedException {
        if (!permit.tryAcquire(QUEUE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
            throw new ConsoleException(Reason.BUSY, "another page is scanning the store");
        }
        try {
            scanExclusively(scope, prefix, sink);
        } finally {
            permit.release();
        }
    }

    private void scanExclusively(KeyScope scope, Key prefix, Sink sink) throws IOException, InterruptedException {
        long expectedKeys = new KeyTree(kv, scope).count(prefix, 0).keys();
        var usage = new PrefixUsage(prefix);
        var cursor = new RangeCursor(kv, scope, prefix, Key.EMPTY);
        var scan = new PacedScan(cursor, GetOption.DEFAULTS.withSerializable());
        while (!cursor.isDone()) {
            scan.next().forEach(keyValue -> usage.add(keyValue.key(), PacedScan.size(keyValue)));
            usage.prune();
            if (scan.isReportDue()) {
                sink.send(new Progress(usage.snapshot(), expectedKeys, false));
            }
        }
        sink.send(new Progress(usage.snapshot(), expectedKeys, true));
    }
}
