package dev.cetera.memory;

import dev.cetera.logs.Log;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/// Counts the refusals of one memory limit and logs at most one of them in ten seconds, because clients can cause any
/// number. Thread-safe.
public final class RefusalLog {
    private static final Log LOG = Log.of("etcdserver");
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final String subject;
    private final String remedy;
    private final LongSupplier nanoClock;
    private final AtomicLong count = new AtomicLong();
    private final AtomicLong nextLineNanos;

    /// @param subject what uses the memory
    /// @param remedy what an operator can do besides enlarging the heap
    public RefusalLog(String subject, String remedy, LongSupplier nanoClock) {
        this.subject = subject;
        this.remedy = remedy;
        this.nanoClock = nanoClock;
        this.nextLineNanos = new AtomicLong(nanoClock.getAsLong());
    }

    public void recordRefusal(long usedBytes, long limitBytes) {
        long total = count.incrementAndGet();
        if (tryStartLine()) {
            LOG.warning("refused a request for lack of memory: " + subject + " use " + usedBytes + " of " + limitBytes
                    + " bytes (" + total + " refused since the start); " + remedy + ", or raise -Xmx");
        }
    }

    /// Records that a client was ended by its [StallClock].
    public void recordStall() {
        long total = count.incrementAndGet();
        if (tryStartLine()) {
            LOG.warning("ended a stalled client to free its " + subject + " (" + total
                    + " ended or refused since the start); find the client that has stopped reading or sending");
        }
    }

    /// Records a refusal that a larger heap would not prevent, because the disk of `directory` is full.
    public void recordDiskFull(Path directory) {
        long total = count.incrementAndGet();
        if (tryStartLine()) {
            LOG.warning("refused a request because " + directory + " is out of disk space (" + total
                    + " refused since the start); free space on that disk");
        }
    }

    private boolean tryStartLine() {
        long now = nanoClock.getAsLong();
        long lineNanos = nextLineNanos.get();
        return now - lineNanos >= 0 && nextLineNanos.compareAndSet(lineNanos, now + INTERVAL_NANOS);
    }

    public long count() {
        return count.get();
    }
}
