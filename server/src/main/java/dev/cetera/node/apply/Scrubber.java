package dev.cetera.node.apply;

import dev.cetera.logs.Log;
import dev.cetera.mvcc.Scrub;
import dev.cetera.mvcc.Store;
import dev.cetera.schema.Backend;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Starts a [Scrub] shortly after startup and then once a day, and limits its rate. Confined to the "bolt" loop.
final class Scrubber {
    private static final long FIRST_DELAY_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long INTERVAL_NANOS = TimeUnit.DAYS.toNanos(1);
    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /// 1 MiB/s. A backend above 40 GiB gets larger steps, so that a pass takes about half the interval.
    private static final long MIN_STEP_BYTES = 256 << 10;

    private static final Log LOG = Log.of("mvcc");

    private final Store store;
    private final Backend backend;
    private @Nullable Scrub scrub;
    private long passStartNanos;
    private long nextStepNanos;

    Scrubber(Store store, Backend backend, long nowNanos) {
        this.store = store;
        this.backend = backend;
        this.nextStepNanos = nowNanos + FIRST_DELAY_NANOS;
    }

    /// Verifies some records if a step is due. A mismatch is thrown.
    void run(long nowNanos) throws IOException {
        if (nowNanos - nextStepNanos < 0) {
            return;
        }
        if (scrub == null) {
            scrub = new Scrub(store);
            passStartNanos = nowNanos;
        }
        if (scrub.step(Math.max(MIN_STEP_BYTES, 2 * backend.size() / (INTERVAL_NANOS / STEP_NANOS)))) {
            nextStepNanos = nowNanos + STEP_NANOS;
        } else {
            scrub = null;
            nextStepNanos = passStartNanos + INTERVAL_NANOS;
            LOG.info("verified the checksums of " + backend.path());
        }
    }
}
