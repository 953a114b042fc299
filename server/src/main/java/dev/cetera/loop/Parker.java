package dev.cetera.loop;

import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Parks a consumer thread without losing wake-ups. The consumer announces that it is parking and then checks for work
/// again; producers add work and then check whether it is parked. At least one side therefore sees the other.
///
/// Thread-safe: one thread calls [#park], and any thread may wake it.
public final class Parker {
    private final Runnable unparkTask = this::unpark;

    /// The parked thread. Set before its last check for work and cleared when it is woken.
    private volatile @Nullable Thread parkedThread;

    /// Parks until woken or until the timeout expires, and may return spuriously. The caller must check for work
    /// afterwards in every case.
    ///
    /// @param isIdle returns whether there is no work; called once, before parking
    /// @param timeoutNanos the timeout; the thread does not park unless it is positive
    public void park(BooleanSupplier isIdle, long timeoutNanos) {
        parkedThread = Thread.currentThread();
        if (isIdle.getAsBoolean()) {
            LockSupport.parkNanos(this, timeoutNanos);
        }
        parkedThread = null;
    }

    /// Wakes the consumer, if it is parked, after work was added. In a [BatchScope] the wake-up is deferred to the
    /// end of the caller's batch, which may add more work for the same consumer.
    public void unparkAfterBatch() {
        unparkAfterBatch(unparkTask);
    }

    /// Like [#unparkAfterBatch()], but defers another action, which must either do the consumer's work or call
    /// [#unpark].
    void unparkAfterBatch(Runnable action) {
        if (parkedThread != null) {
            if (Thread.currentThread() instanceof BatchScope batchScope) {
                batchScope.deferToBatchEnd(action);
            } else {
                unpark();
            }
        }
    }

    /// Wakes the consumer immediately if it is parked.
    public void unpark() {
        var thread = parkedThread;
        if (thread != null) {
            // Producers that see null can skip the wake-up: they added their work before the consumer resumes.
            parkedThread = null;
            LockSupport.unpark(thread);
        }
    }
}
