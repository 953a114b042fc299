package dev.cetera.memory;

import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// The part of a [MemoryBudget] that one call holds.
///
/// The transport owns a reservation while the request arrives or is queued, and it can be evicted during that time. A
/// service that starts the request [detaches][#detach] the reservation and releases it when the work has ended, because
/// the request stays in memory even if its client cancels the call.
///
/// Guarded by the lock of its account.
public final class Reservation {

    private enum State {
        EVICTABLE,
        PINNED,
        DETACHED,
        RELEASED
    }

    /// Receives the end of a wait.
    public interface WaitListener {
        /// Called once, when the wait has ended.
        ///
        /// @param admitted false if the reservation was released meanwhile, or the budget has given up
        void onWaitEnded(boolean admitted);

        /// Called while the queue waits for admitted requests that do not arrive.
        default void onQueueBlocked() {}
    }

    private final MemoryBudget budget;
    private final MemoryBudget.Account account;
    private final Runnable onEviction;
    private State state = State.EVICTABLE;
    private long bytes;

    /// The part of `bytes` that the budget counts as payload.
    private long payloadBytes;

    private final StallClock clock = new StallClock(StallClock.SEND_STALL_NANOS);

    Reservation(MemoryBudget budget, MemoryBudget.Account account, Runnable onEviction) {
        this.budget = budget;
        this.account = account;
        this.onEviction = onEviction;
    }

    /// Grows the reservation to at least `size` bytes, evicting stalled ones if necessary. Returns false if the call
    /// must be refused.
    public boolean growTo(long size) {
        if (tryGrowTo(size, false)) {
            return true;
        }
        if (isReleased()) {
            return false;
        }
        budget.evictStalled();
        if (tryGrowTo(size, false)) {
            return true;
        }
        budget.recordRefusal();
        return false;
    }

    /// Grows the reservation to at least `size` bytes if it is its turn. Returns false if the caller must [#await] it.
    public boolean admit(long size) {
        return (size <= MemoryBudget.SMALL_BYTES || budget.queue().isEmpty()) && tryAdmit(size);
    }

    /// Grows the reservation to `size` bytes when it is its turn. Releasing the reservation ends the wait.
    ///
    /// @param listener called once, on `loop`
    public void await(long size, ScheduledExecutorService loop, WaitListener listener) {
        budget.queue().add(this, size, loop, listener);
    }

    boolean tryAdmit(long size) {
        synchronized (account) {
            if (size <= MemoryBudget.OVERHEAD_BYTES || size <= bytes) {
                return tryGrowTo(size, true);
            }
            if (!budget.addPayload(payloadBytes, size)) {
                return false;
            }
            if (!tryGrowTo(size, true)) {
                budget.removePayload(size - payloadBytes);
                return false;
            }
            payloadBytes = size;
            return true;
        }
    }

    boolean isReleased() {
        synchronized (account) {
            return state == State.RELEASED;
        }
    }

    private boolean tryGrowTo(long size, boolean isAdmission) {
        synchronized (account) {
            if (state == State.RELEASED) {
                return false;
            }
            if (size <= bytes) {
                return true;
            }
            if (!account.resize(bytes, size, isAdmission)) {
                return false;
            }
            if (bytes == 0 && state == State.EVICTABLE) {
                markProgress();
                account.track(this);
            }
            bytes = size;
            return true;
        }
    }

    /// Shrinks the reservation to at most `size` bytes, which counts as progress. An empty one is never evicted.
    public void shrinkTo(long size) {
        synchronized (account) {
            if (size < bytes) {
                markProgress();
                shrink(size);
                if (size == 0) {
                    account.untrack(this);
                }
            }
        }
    }

    private void shrink(long size) {
        if (payloadBytes > size) {
            budget.removePayload(payloadBytes - size);
            payloadBytes = size;
        }
        boolean _ = account.resize(bytes, size, false);
        bytes = size;
    }

    /// Records that more of the request has arrived.
    public void onBytesReceived(long count) {
        synchronized (account) {
            long now = budget.now();
            clock.onProgress(count, now);
            if (count > MemoryBudget.OVERHEAD_BYTES) {
                account.uploadClock.onProgress(count, now);
            }
        }
    }

    private void markProgress() {
        clock.restart(budget.now());
    }

    /// Protects the reservation from eviction; the transport still owns it. Returns false if it is already released.
    public boolean pin() {
        return advanceTo(State.PINNED);
    }

    /// Transfers the reservation to the caller, which must [#release] it. Returns false if it is already released.
    public boolean detach() {
        return advanceTo(State.DETACHED);
    }

    private boolean advanceTo(State nextState) {
        synchronized (account) {
            if (state == State.RELEASED) {
                return false;
            }
            if (state != State.DETACHED) {
                state = nextState;
                account.untrack(this);
            }
            return true;
        }
    }

    /// Releases the reservation on behalf of the transport, unless it is detached.
    public void close() {
        synchronized (account) {
            if (state != State.DETACHED) {
                release();
            }
        }
    }

    /// Returns the bytes to the budget. Idempotent.
    public void release() {
        synchronized (account) {
            if (state != State.RELEASED) {
                state = State.RELEASED;
                account.untrack(this);
                shrink(0);
            }
        }
    }

    // Methods for the account, under its lock

    /// Uploads share their connection's link, so until the timeout the progress of any counts for all.
    long idleNanos(long nowNanos) {
        long ownNanos = clock.idleNanos(nowNanos);
        return ownNanos >= TimeUnit.MILLISECONDS.toNanos(StallClock.TIMEOUT_MILLIS)
                ? ownNanos
                : Math.min(ownNanos, account.uploadClock.idleNanos(nowNanos));
    }

    boolean evictIfStalled(long nowNanos) {
        if (idleNanos(nowNanos) < StallClock.SEND_STALL_NANOS) {
            return false;
        }
        state = State.RELEASED;
        shrink(0);
        return true;
    }

    void notifyEviction() {
        onEviction.run();
    }
}
