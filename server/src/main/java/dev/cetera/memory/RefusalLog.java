package dev.cetera.memory;

import dev.cetera.logs.Log;
import dev.cetera.logs.WarningLimit;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/// Counts the refusals of one memory limit and logs at most one of them in ten seconds, because clients can cause any
/// number. Thread-safe.
public final class RefusalLog {
    private static final Log LOG = Log.of("etcdserver");

    private final String subject;
    private final String remedy;
    private final LongSupplier nanoClock;
    private final AtomicLong count = new AtomicLong();
    private final WarningLimit warnings = new WarningLimit(1, 10);

    /// @param subject what uses the memory
    /// @param remedy what an operator can do besides enlarging the heap
    public RefusalLog(String subject, String remedy, LongSupplier nanoClock) {
        this.subject = subject;
        this.remedy = remedy;
        this.nanoClock = nanoClock;
    }

    public void recordRefusal(long usedBytes, long limitBytes) {
        record(total -> "refused a request for lack of memory: " + subject + " use " + usedBytes + " of " + limitBytes
                + " bytes (" + total + " refused since the start); " + remedy + ", or raise -Xmx");
    }

    /// Records that a call ended while it waited. The usage at that time says nothing, because it may have fallen.
    void recordAbandonedWait() {
        record(total -> "refused a request for lack of memory: " + subject + " made it wait until its client gave up ("
                + total + " refused since the start); " + remedy + ", or raise -Xmx");
    }

    /// Records that a client was ended by its [StallClock].
    public void recordStall() {
        record(total -> "ended a stalled client to free its " + subject + " (" + total
                + " ended or refused since the start); find the client that is paused or very slow");
    }

    /// Records a refusal that a larger heap would not prevent, because the disk of `directory` is full.
    public void recordDiskFull(Path directory) {
        record(total -> "refused a request because " + directory + " is out of disk space (" + total
                + " refused since the start); free space on that disk");
    }

    /// Records a refusal with its own message, which is given the total.
    public void record(LongFunction<String> message) {
        long total = count.incrementAndGet();
        if (warnings.admit(nanoClock.getAsLong())) {
            LOG.warning(message.apply(total));
        }
    }

    public long count() {
        return count.get();
    }
}
